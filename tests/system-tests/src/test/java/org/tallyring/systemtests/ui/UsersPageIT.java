package org.tallyring.systemtests.ui;

import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.testkit.Tier;

/** Compares the funnel and the cohorts with SQL. The shop's keys stand in for users. */
@Tag(Tier.INTEGRATIONS)
final class UsersPageIT {

  private static final String PAGE = "/users?namespace=ui-shop&start=2024-02-05&end=2024-04-01";

  @RegisterExtension static final Tab tab = new Tab();
  @RegisterExtension static final Site site = new Site();

  @AutoClose private static Shop shop;

  @BeforeAll
  static void load() throws SQLException {
    shop = new Shop(site);
  }

  private static List<String> funnel(String first, String second, String filter) {
    return shop.query(
        """
        with scope as (from events where day >= '2024-02-05' and %s),
        first as (select key, min(day) as day from scope where metric = '%s' group by key)
        select count(*) from first union all
        select count(distinct key) from first join scope using (key)
        where metric = '%s' and scope.day >= first.day order by 1 desc
        """
            .formatted(filter, first, second));
  }

  @Test
  void theFunnelCountsUsersWhoTookTheStepsInOrder() {
    tab.open(site.url(PAGE));

    tab.field("Step 3").selectOption("");
    tab.assertRows(".funnel li", "strong", funnel("views", "carts", "true"));
    tab.find("[data-value=desktop] a").click();
    tab.assertRows(".funnel li", "strong", funnel("views", "carts", "device = 'desktop'"));
    tab.field("Step 1").selectOption("revenue");
    tab.assertRows(".funnel li", "strong", funnel("revenue", "carts", "device = 'desktop'"));

    tab.find("#funnel-any-order").check();
    tab.assertRows(
        ".funnel li",
        "strong",
        shop.query(
"""
with scope as (from events where day >= '2024-02-05' and device = 'desktop'),
  first as (select distinct key from scope where metric = 'revenue')
select count(*) from first
union all
select count(distinct key) from first join scope using (key) where metric = 'carts'
order by 1 desc
"""));
  }

  @Test
  void theHeatMapCountsTheUsersOfEachCohortInLaterWeeks() {
    tab.open(site.url(PAGE));

    tab.field("Activity metric").selectOption("carts");

    tab.assertRows(
        "#cohorts tbody tr",
        "th, td.number, td small",
        shop.query(
            """
            with active as (
              select distinct key, date_trunc('week', day) as week from events where metric = 'carts'),
            users as (select key, min(week) as cohort from active group by key),
            cells as (
              select cohort, week, count(active.key) as users
              from users join (select distinct week from active) on week >= cohort
              left join active using (key, week) where cohort >= '2024-02-05' group by all)
            select strftime(cohort, '%b %-d, %Y'), string_agg(users, '|' order by week)
            from cells group by cohort order by cohort
            """));
  }
}
