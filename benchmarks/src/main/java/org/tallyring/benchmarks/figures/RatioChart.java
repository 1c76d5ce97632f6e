package org.tallyring.benchmarks.figures;

import java.util.List;
import org.tallyring.benchmarks.figures.Figure.Comparison;

/** Draws the throughput relative to Redis as SVG: bars that start at 1 on a logarithmic axis. */
final class RatioChart {

  private static final List<String> TICKS = List.of("0.01", "0.1", "1", "10", "100", "1000");
  private static final int PARITY_X = 530;
  private static final int DECADE_WIDTH = 90;
  private static final int TOP = 70;
  private static final int ROW_HEIGHT = 44;
  private static final int BAR_HEIGHT = 15;
  private static final String STANDALONE_COLOR = "#0072b2";
  private static final String NODES_COLOR = "#c75300";

  private final StringBuilder shapes = new StringBuilder();

  private RatioChart() {}

  static String svg(List<Figure> figures) {
    return new RatioChart().draw(figures.stream().filter(Figure::isThroughput).toList());
  }

  private String draw(List<Figure> figures) {
    int bottom = TOP + figures.size() * ROW_HEIGHT;
    for (String tick : TICKS) {
      int x = x(Double.parseDouble(tick));
      rectangle(x, TOP, 1, bottom - TOP, x == PARITY_X ? "#222" : "#e4e4e4");
      text(x, bottom + 18, "middle", tick);
    }
    text(PARITY_X - 12, bottom + 38, "end", "Redis is faster");
    text(PARITY_X + 12, bottom + 38, "start", "Tallyring is faster");
    legend(16, NODES_COLOR, "Three nodes with TLS and tokens / Redis with two replicas");
    legend(440, STANDALONE_COLOR, "Standalone / Redis");
    int middle = TOP + ROW_HEIGHT / 2;
    for (Figure figure : figures) {
      text(16, middle + 4, "start", figure.title());
      bar(middle - BAR_HEIGHT - 1, NODES_COLOR, figure.nodes());
      bar(middle + 1, STANDALONE_COLOR, figure.standalone());
      middle += ROW_HEIGHT;
    }
    return """
    <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 850 %s" width="850" font-family="sans-serif" font-size="13">
    <rect width="100%%" height="100%%" fill="#fff"/>
    <text x="16" y="26" font-size="16" font-weight="bold">Throughput relative to Redis (logarithmic scale)</text>
    %s</svg>
    """
        .formatted(bottom + 52, shapes);
  }

  /** A ratio beyond the axis is drawn at its end. */
  private static int x(double ratio) {
    return PARITY_X + (int) Math.round(DECADE_WIDTH * Math.max(-2, Math.min(3, Math.log10(ratio))));
  }

  private void legend(int x, String color, String name) {
    rectangle(x, 40, BAR_HEIGHT, BAR_HEIGHT, color);
    text(x + BAR_HEIGHT + 6, 52, "start", name);
  }

  private void bar(int y, String color, Comparison runs) {
    int end = x(runs.ratio());
    boolean slower = end < PARITY_X;
    rectangle(Math.min(end, PARITY_X), y, Math.abs(end - PARITY_X), BAR_HEIGHT, color);
    text(end + (slower ? -5 : 5), y + 12, slower ? "end" : "start", Figure.round(runs.ratio(), 2));
  }

  private void rectangle(int x, int y, int width, int height, String color) {
    shapes.append(
        "<rect x='%s' y='%s' width='%s' height='%s' fill='%s'/>\n"
            .formatted(x, y, width, height, color));
  }

  private void text(int x, int y, String anchor, String text) {
    shapes.append("<text x='%s' y='%s' text-anchor='%s'>%s</text>\n".formatted(x, y, anchor, text));
  }
}
