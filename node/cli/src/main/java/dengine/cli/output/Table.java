package dengine.cli.output;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// A text table. Columns are as wide as their widest cell; [#within] shortens cells so that the
/// table fits a terminal.
public final class Table {

  private static final int GAP = 2;

  /// Cells are never shortened below this width: less would be useless.
  private static final int MIN_WIDTH = 12;

  /// Without a terminal nothing is shortened. There a cell longer than this shifts the rest of its
  /// own row instead of widening the column: otherwise one long value would make every line long.
  private static final int COMFORTABLE = 40;

  private final List<String> header;
  private final List<List<String>> rows = new ArrayList<>();
  private int most = Integer.MAX_VALUE;
  private List<String> flexible = List.of();
  private long characters;

  /// The widths that the cells need, including those that have been drained.
  private final int[] needed;

  public Table(String... header) {
    this.header = List.of(header);
    this.needed = new int[header.length];
    rows.add(this.header);
  }

  /// Adds a row with one cell per column of the header.
  public Table row(Object... cells) {
    if (cells.length != header.size()) {
      throw new IllegalArgumentException(cells.length + " cells, columns: " + header);
    }
    List<String> row = new ArrayList<>();
    for (Object cell : cells) {
      row.add(String.valueOf(cell));
      characters += row.getLast().length() + GAP;
    }
    rows.add(row);
    return this;
  }

  /// Limits the width by shortening the cells of these columns, as far as that is possible. A
  /// shortened cell ends with `…`.
  ///
  /// @param width [Integer#MAX_VALUE] for no limit
  /// @param columns the headers of the columns whose cells may be shortened
  public Table within(int width, String... columns) {
    most = width;
    flexible = List.of(columns);
    return this;
  }

  /// Roughly the length of the rows that have not been drained.
  long characters() {
    return characters;
  }

  /// Returns the text so far, and forgets its rows. Later rows get columns that are at least as
  /// wide, and no header.
  String drain() {
    String text = toString();
    rows.clear();
    characters = 0;
    return text;
  }

  @Override
  public String toString() {
    int[] widths = widths();
    StringBuilder text = new StringBuilder();
    for (List<String> row : rows) {
      StringBuilder line = new StringBuilder();
      for (int i = 0; i < widths.length; i++) {
        String cell = most == Integer.MAX_VALUE ? row.get(i) : cut(row.get(i), widths[i]);
        line.append(cell).repeat(' ', Math.max(0, widths[i] - cell.length()) + GAP);
      }
      text.append(line.toString().stripTrailing()).append('\n');
    }
    return text.toString();
  }

  private int[] widths() {
    for (List<String> row : rows) {
      for (int i = 0; i < needed.length; i++) {
        int length = row.get(i).length();
        needed[i] = length > longestThatCounts(i) ? needed[i] : Math.max(needed[i], length);
      }
    }
    int[] widths = needed.clone();
    long over = Arrays.stream(widths).asLongStream().sum() + GAP * (widths.length - 1L) - most;
    int widest = widestFlexible(widths);
    while (over > 0 && widest >= 0) {
      // Shorten the widest column, at most until the next one is the widest.
      int before = widths[widest];
      widths[widest] = 0;
      int next = widestFlexible(widths);
      int least = next < 0 ? MIN_WIDTH : Math.max(MIN_WIDTH, widths[next] - 1);
      widths[widest] = (int) Math.max(least, before - over);
      over -= before - widths[widest];
      widest = widestFlexible(widths);
    }
    return widths;
  }

  private int longestThatCounts(int column) {
    boolean mayStandOut = most == Integer.MAX_VALUE && flexible.contains(header.get(column));
    return mayStandOut ? COMFORTABLE : Integer.MAX_VALUE;
  }

  /// The column to shorten next, or -1 if there is none.
  private int widestFlexible(int[] widths) {
    int widest = -1;
    for (int i = 0; i < widths.length; i++) {
      boolean mayBeCut = widths[i] > MIN_WIDTH && flexible.contains(header.get(i));
      if (mayBeCut && (widest < 0 || widths[i] > widths[widest])) {
        widest = i;
      }
    }
    return widest;
  }

  private static String cut(String cell, int width) {
    if (cell.length() <= width) {
      return cell;
    }
    int end = width - 1;
    return cell.substring(0, Character.isHighSurrogate(cell.charAt(end - 1)) ? end - 1 : end) + "…";
  }
}
