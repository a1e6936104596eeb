package dengine.cli.kv;

import dengine.api.Bytes;
import dengine.api.Condition;
import dengine.api.Condition.Comparison;
import dengine.api.KeyRange;
import dengine.api.Operation;
import dengine.api.RangeQuery;
import dengine.api.Transaction;
import dengine.cli.context.CommandException;
import dengine.cli.output.Encoding;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A transaction as people write it, in the form that etcd's users know: three parts with an empty
/// line between them. First the conditions, then what to do if all are true, then what otherwise.
/// The words `then` and `else` may stand before the last two. Lines that begin with # do not count.
///
/// ```
/// mod("leader") = "0"
///
/// put leader me --ttl 10s
/// get term
///
/// get leader
/// ```
final class TransactionText {

  /// May stand on a line before the second and the third part.
  private static final List<String> NAMES = List.of("then", "else");

  /// A word in quotes, in which a backslash stands before a quote or a backslash; or any other
  /// word.
  private static final Pattern WORD =
      Pattern.compile("\"((?:[^\"\\\\]++|\\\\.)*+)\"|'([^']*+)'|([^\\s\"']+)");

  private static final Pattern CONDITION =
      Pattern.compile(
          "(?<what>[A-Za-z]+)\\s*\\(\\s*(?<key>"
              + WORD.pattern().replace("[^\\s\"']+", "[^\\s\"'()]+")
              + ")\\s*\\)\\s*(?<how>!=|=|<|>)\\s*(?<given>"
              + WORD.pattern()
              + ")");

  private final Encoding encoding;
  private int line;

  private TransactionText(Encoding encoding) {
    this.encoding = encoding;
  }

  /// Reads a transaction.
  ///
  /// @param encoding of keys and values
  /// @throws CommandException naming the line that makes no sense
  static Transaction parse(String text, Encoding encoding) {
    return new TransactionText(encoding).parse(text.lines().toList());
  }

  private Transaction parse(List<String> lines) {
    List<Condition> conditions = new ArrayList<>();
    List<List<Operation>> operations = List.of(new ArrayList<>(), new ArrayList<>());
    int part = 0;
    int empty = 0;
    for (String each : lines) {
      line++;
      String content = each.strip();
      if (content.isEmpty()) {
        empty++;
        continue;
      }
      if (NAMES.contains(content)) {
        part = NAMES.indexOf(content) + 1;
      } else if (!content.startsWith("#")) {
        part += empty > 0 ? next(part, empty) : 0;
        if (part == 0) {
          conditions.add(condition(content));
        } else {
          operations.get(part - 1).add(operation(content));
        }
      }
      empty = 0;
    }
    if (operations.getFirst().isEmpty() && operations.getLast().isEmpty()) {
      throw CommandException.usage("the text says nothing to do: see --help");
    }
    return new Transaction(conditions, operations.getFirst(), operations.getLast());
  }

  /// An empty line too many must not turn what is to be done into what is to be done otherwise.
  private int next(int part, int empty) {
    if (empty > 1 || part == NAMES.size()) {
      throw wrong(
          "it is unclear which part begins here, after "
              + empty
              + " empty lines: write 'then' or 'else' on a line before it");
    }
    return 1;
  }

  private Condition condition(String content) {
    Matcher found = CONDITION.matcher(content);
    if (!found.matches()) {
      throw wrong("conditions look like: value(\"key\") = \"text\", or: mod(\"key\") > \"0\"");
    }
    Bytes key = encoding.decode(words(found.group("key")).getFirst());
    Comparison how =
        switch (found.group("how")) {
          case "=" -> Comparison.EQUAL;
          case "!=" -> Comparison.NOT_EQUAL;
          case ">" -> Comparison.GREATER;
          default -> Comparison.LESS;
        };
    String given = words(found.group("given")).getFirst();
    return switch (found.group("what")) {
      case "value", "val" -> Condition.value(key, how, encoding.decode(given));
      case "version", "ver" -> Condition.version(key, how, number(given));
      case "create", "c" -> Condition.createRevision(key, how, number(given));
      case "mod", "m" -> Condition.modRevision(key, how, number(given));
      case "lease" -> Condition.lease(key, how, given.equals("0") ? 0 : lease(given));
      default ->
          throw wrong(
              "unknown: " + found.group("what") + "; known: value, version, create, mod, lease");
    };
  }

  private long number(String given) {
    try {
      return Long.parseUnsignedLong(given);
    } catch (NumberFormatException none) {
      throw wrong("\"" + given + "\" is no number");
    }
  }

  private long lease(String given) {
    return orWithLine(() -> LeaseId.parse(given));
  }

  private Operation operation(String content) {
    List<String> words = words(content);
    return switch (words.getFirst()) {
      case "put" -> put(words);
      case "touch" -> touch(words);
      case "get" -> get(words);
      case "del", "delete" -> delete(words);
      default -> throw wrong("unknown: " + words.getFirst() + "; known: put, touch, get, delete");
    };
  }

  private Operation put(List<String> words) {
    if (words.size() != 3 && !hasEnd(words, 3)) {
      throw wrong(
          "write: put KEY VALUE, perhaps with --ttl 10s or --lease ID; text with spaces in quotes");
    }
    Bytes key = encoding.decode(words.get(1));
    return new Operation.Put(key, encoding.decode(words.get(2)), end(words, 3));
  }

  private Operation touch(List<String> words) {
    if (words.size() != 2 && !hasEnd(words, 2)) {
      throw wrong("write: touch KEY, perhaps with --ttl 10s or --lease ID");
    }
    return new Operation.Touch(encoding.decode(words.get(1)), end(words, 2));
  }

  private Operation get(List<String> words) {
    Bytes key = key(words);
    return words.size() == 2
        ? Operation.get(key)
        : Operation.query(RangeQuery.of(KeyRange.prefix(key)));
  }

  private Operation delete(List<String> words) {
    Bytes key = key(words);
    return words.size() == 2 ? Operation.delete(key) : Operation.delete(KeyRange.prefix(key));
  }

  private Bytes key(List<String> words) {
    if (words.size() != 2 && !(words.size() == 3 && words.getLast().equals("--prefix"))) {
      String what = words.getFirst();
      throw wrong(
          "write: " + what + " KEY, or: " + what + " KEY --prefix; a key with spaces in quotes");
    }
    return encoding.decode(words.get(1));
  }

  /// Whether the words from this one on say when the key ends.
  private static boolean hasEnd(List<String> words, int first) {
    return words.size() == first + 2
        && List.of(TtlOption.TTL, TtlOption.LEASE).contains(words.get(first));
  }

  private Optional<Duration> end(List<String> words, int first) {
    return words.size() == first
        ? Optional.empty()
        : Optional.of(orWithLine(() -> TtlOption.read(words.get(first), words.get(first + 1))));
  }

  private <T> T orWithLine(Supplier<T> reading) {
    try {
      return reading.get();
    } catch (CommandException wrong) {
      throw wrong(String.valueOf(wrong.getMessage()));
    }
  }

  private List<String> words(String content) {
    List<String> words = new ArrayList<>();
    Matcher word = WORD.matcher(content);
    int at = 0;
    while (at < content.length()) {
      if (!word.region(at, content.length()).lookingAt()) {
        throw wrong("a quote is missing");
      }
      words.add(unquoted(word));
      int end = word.end();
      at = end;
      while (at < content.length() && Character.isWhitespace(content.charAt(at))) {
        at++;
      }
      if (at == end && at < content.length()) {
        throw wrong("a quote in the middle of a word; put the whole word into quotes");
      }
    }
    return words;
  }

  private static String unquoted(Matcher word) {
    if (word.group(1) != null) {
      return word.group(1).replaceAll("\\\\(.)", "$1");
    }
    return word.group(2) != null ? word.group(2) : word.group(3);
  }

  private CommandException wrong(String why) {
    return CommandException.usage("line " + line + ": " + why);
  }
}
