package dengine.cli.csv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.LocalDate;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class DateFormatTest {
  private static String read(String type, String text, String format) {
    var options = new FlatOptions();
    options.dateFormat = format == null ? null : new DateFormat.Converter().convert(format);
    return Times.toIso(type, text, options).toString();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          25.11.2026                  |                  | 2026-11-25T00:00
          11/25/2026                  |                  | 2026-11-25T00:00
          5-5-2026                    |                  | 2026-05-05T00:00
          25. 11. 2026                |                  | 2026-11-25T00:00
          4 Mar 2026                  |                  | 2026-03-04T00:00
          04MAR2026                   |                  | 2026-03-04T00:00
          Sept. 4th, 2026             |                  | 2026-09-04T00:00
          Wednesday, March 4, 2026    |                  | 2026-03-04T00:00
          2026-Mar-04                 |                  | 2026-03-04T00:00
          20260304                    |                  | 2026-03-04T00:00
          01/02/2027                  | DD/MM/YYYY       | 2027-02-01T00:00
          01/02/2027                  | mdy              | 2027-01-02T00:00
          01.02.2027                  | %d.%m.%Y         | 2027-02-01T00:00
          2027-02-01                  | DD/MM/YYYY       | 2027-02-01T00:00
          Mar 4 2026                  | DD/MM/YYYY       | 2026-03-04T00:00
          4-Mar-85                    | DD-MMM-19YY      | 1985-03-04T00:00
          26/03/04                    | 20YY/MM/DD       | 2026-03-04T00:00
          1/2/2027 12:05 AM           | M/d/yyyy h:mm a  | 2027-01-02T00:05
          11/25/2026, 1:05:09 pm      |                  | 2026-11-25T13:05:09
          """)
  void aDateHasOneReading(String text, String format, String iso) {
    assertThat(read("LocalDate", text, format)).isEqualTo(iso);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          01/02/2027          |            | --date-format DD/MM/YYYY
          25.11.26            |            | --date-format DD/MM/20YY
          4-Mar-26            | dd-MMM-yy  | no century
          11/25/2026          | DD/MM/YYYY | not a valid date in --date-format DD/MM/YYYY
          31.04.2026          |            | not a valid date
          4 Foo 2026          |            | not a valid date
          Monday 4 March 2026 |            | not a valid date
          25.11.2026 13:00 PM |            | not a valid LocalDate
          01/02/2027          | MM/YYYY    | such as DD/MM/YYYY
          """)
  void anAmbiguousOrImpossibleDateIsRejected(String text, String format, String message) {
    assertThatThrownBy(() -> read("LocalDate", text, format)).hasMessageContaining(message);
  }

  @Test
  void onlyTheDaysThatCouldBeAnotherMonthNeedAFormat() {
    for (String pattern : List.of("d.M.yyyy", "MM/dd/yyyy")) {
      var format = DateTimeFormatter.ofPattern(pattern, Locale.ROOT);
      for (var day : LocalDate.of(2028, 1, 1).datesUntil(LocalDate.of(2029, 1, 1)).toList()) {
        String text = format.format(day);

        assertThat(read("LocalDate", text, pattern)).startsWith(day.toString());
        if (day.getDayOfMonth() > 12 || day.getDayOfMonth() == day.getMonthValue()) {
          assertThat(read("LocalDate", text, null)).startsWith(day.toString());
        } else {
          assertThatThrownBy(() -> read("LocalDate", text, null)).hasMessageContaining("ambiguous");
        }
      }
    }
  }

  @Test
  void aTimeFollowsAnyDate() {
    assertThat(read("Instant", "Wed, 4 Mar 2026 10:15:00 GMT", null))
        .isEqualTo("2026-03-04T10:15:00Z");
    assertThat(read("LocalTime", "12:30 PM", null)).isEqualTo("12:30");
  }
}
