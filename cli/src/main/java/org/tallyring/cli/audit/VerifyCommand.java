package org.tallyring.cli.audit;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.cli.console.TaskProgress;
import org.tallyring.cli.option.NameArguments;
import org.tallyring.cli.option.ReportCommand;
import org.tallyring.proto.v1.Task;
import org.tallyring.proto.v1.VerifyRangesRequest;
import org.tallyring.proto.v1.VerifyRangesResponse;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "verify",
    description = {
      "Checks every count against a replay of the journals.",
      "The command fails if there is a mismatch or a range could not be verified."
    },
    footer = {"", "Examples:", "  tally verify", "  tally verify 3 17"})
public final class VerifyCommand extends ReportCommand {

  @Parameters(paramLabel = "RANGE", arity = "0..*", description = "The range ids. Default: all.")
  private List<Integer> rangeIds = new ArrayList<>();

  private int total;
  private final TreeSet<Integer> reported = new TreeSet<>();

  @Override
  public void run() {
    NameArguments.checkRanges(rangeIds);
    VerificationPrinter printer = new VerificationPrinter(console, output.format());
    try (TaskProgress progress = console.progress("verify", "ranges")) {
      follow(
          stub -> stub.verifyRanges(nextRequest()),
          response -> {
            print(response, printer);
            progress.at(reported.size(), total);
          });
    }
    if (!printer.end(total)) {
      exitCode = ExitCode.FAILED;
    } else if (rangeIds.isEmpty()) {
      recordSuccess(Task.TASK_VERIFY);
    }
  }

  private void print(VerifyRangesResponse response, VerificationPrinter printer) {
    // A resumed request covers fewer ranges, so keep the largest total.
    total = Math.max(total, response.getRangesTotal());
    if (reported.add(response.getRange().getRangeId())) {
      printer.print(response.getRange());
    }
  }

  /** Builds a request for the selected ranges that have not been reported yet. */
  private VerifyRangesRequest nextRequest() {
    TreeSet<Integer> remaining = new TreeSet<>(rangeIds);
    if (rangeIds.isEmpty()) {
      for (int rangeId = 0; rangeId < total; rangeId++) {
        remaining.add(rangeId);
      }
    }
    remaining.removeAll(reported);
    return VerifyRangesRequest.newBuilder().addAllRangeIds(remaining).build();
  }
}
