package org.tallyring.benchmarks.overload;

import java.util.List;
import java.util.Locale;

/** Draws useful work against offered load as SVG, both as multiples of the capacity. */
final class OverloadChart {
  private static final int LEFT = 60;
  private static final int BOTTOM = 290;
  private static final int WIDTH = 560;
  private static final int HEIGHT = 240;

  record Point(double offered, double useful) {}

  private OverloadChart() {}

  static String svg(List<Point> points) {
    int maxX = (int) Math.ceil(points.stream().mapToDouble(Point::offered).max().orElse(1));
    int maxY = (int) Math.ceil(points.stream().mapToDouble(Point::useful).reduce(1, Math::max));
    StringBuilder shapes = new StringBuilder();
    for (int tick = 0; tick <= maxX; tick++) {
      shapes.append(text(LEFT + tick * WIDTH / maxX, BOTTOM + 18, "middle", String.valueOf(tick)));
    }
    for (int tick = 0; tick <= 2 * maxY; tick++) {
      int y = BOTTOM - tick * HEIGHT / (2 * maxY);
      shapes.append(
          "<rect x='%s' y='%s' width='%s' height='1' fill='%s'/>\n"
              .formatted(LEFT, y, WIDTH, tick == 2 ? "#222" : "#e4e4e4"));
      shapes.append(text(LEFT - 8, y + 4, "end", String.format(Locale.ROOT, "%.1f", tick / 2.0)));
    }
    StringBuilder line = new StringBuilder(LEFT + "," + BOTTOM);
    for (Point point : points) {
      long x = LEFT + Math.round(point.offered() * WIDTH / maxX);
      long y = BOTTOM - Math.round(point.useful() * HEIGHT / maxY);
      line.append(' ').append(x).append(',').append(y);
      shapes.append("<circle cx='%s' cy='%s' r='4' fill='#0072b2'/>\n".formatted(x, y));
    }
    shapes.append(text(LEFT + WIDTH / 2, BOTTOM + 40, "middle", "Offered load / capacity"));
    return """
        <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 650 345" width="650" font-family="sans-serif" font-size="13">
        <rect width="100%%" height="100%%" fill="#fff"/>
        <text x="16" y="26" font-size="16" font-weight="bold">Useful work / capacity with 48 waiting callers</text>
        %s<polyline points="%s" fill="none" stroke="#0072b2" stroke-width="2"/>
        </svg>
        """
        .formatted(shapes, line);
  }

  private static String text(int x, int y, String anchor, String text) {
    return "<text x='%s' y='%s' text-anchor='%s'>%s</text>\n".formatted(x, y, anchor, text);
  }
}
