package conduit.service;

import static conduit.service.Rejection.INVALID;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The rules for text that users enter. The lengths keep every row and every indexed value within
/// the limits of a table.
///
/// Handlers apply these rules, and the constructors of rows do not. A constructor runs on every
/// read, so a stricter rule there would make existing rows unreadable.
public enum Field {
  /// A username is part of a URL.
  USERNAME("username", 1, 60, "[\\p{L}\\p{N}_][\\p{L}\\p{M}\\p{N}_.-]*"),
  EMAIL("email", 1, 254, "[\\w'%+=-]+(\\.[\\w'%+=-]+)*@[\\p{Alnum}-]+(\\.[\\p{Alnum}-]+)*"),
  NEW_PASSWORD("password", 8, 200),
  /// An existing password may predate the current minimum.
  PASSWORD("password", 1, 200),
  BIO("bio", 1, 1_000),
  IMAGE("image", 1, 1_000, "https?://[^\\s\\p{Cs}]+"),
  TITLE("title", 1, 200),
  DESCRIPTION("description", 1, 1_000),
  ARTICLE_BODY("body", 1, 100_000),
  TAG("tagList", 1, 60),
  COMMENT_BODY("body", 1, 5_000);

  /// JSON can express half of a surrogate pair, but UTF-8 cannot.
  private static final String WELL_FORMED = "\\P{Cs}*";

  private final String label;
  private final int minLength;
  private final int maxLength;
  private final Pattern format;

  Field(String label, int minLength, int maxLength) {
    this(label, minLength, maxLength, WELL_FORMED);
  }

  Field(String label, int minLength, int maxLength, String format) {
    this.label = label;
    this.minLength = minLength;
    this.maxLength = maxLength;
    this.format = Pattern.compile(format);
  }

  /// Returns the value if it is valid, and otherwise rejects the request.
  public String require(@Nullable String value) {
    if (value == null || value.isBlank()) {
      throw INVALID.of(label, "can't be blank");
    }
    if (value.length() < minLength) {
      throw INVALID.of(label, "is too short (minimum is " + minLength + " characters)");
    }
    if (value.length() > maxLength) {
      throw INVALID.of(label, "is too long (maximum is " + maxLength + " characters)");
    }
    if (!format.matcher(value).matches()) {
      throw INVALID.of(label, "is invalid");
    }
    return value;
  }

  /// The value of a required field after an update, in which null means no change.
  String updated(String current, @Nullable String change) {
    return change == null ? current : require(change);
  }

  /// Like [#updated], for an optional field. Blank text clears it.
  @Nullable String updatedOrCleared(@Nullable String current, @Nullable String change) {
    if (change == null) {
      return current;
    }
    return change.isBlank() ? null : require(change);
  }
}
