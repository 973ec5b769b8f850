import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Writes and reads the flat JSON objects of the protocol. */
final class Json {
  private static final String TEXT = "\"((?:[^\"\\\\]++|\\\\.)*+)\"";
  private static final Pattern FIELD = Pattern.compile(TEXT + "\\s*:\\s*(?:" + TEXT + "|(\\w+))");
  private static final Pattern ESCAPE = Pattern.compile("\\\\(?:u(\\p{XDigit}{4})|(.))");
  private static final Pattern SPECIAL = Pattern.compile("[\"\\\\\\x00-\\x1f\\p{Cs}]");

  private Json() {}

  static String write(Map<String, Object> fields) {
    return fields.entrySet().stream()
        .map(field -> encode(field.getKey()) + ":" + encode(field.getValue()))
        .collect(Collectors.joining(",", "{", "}\n"));
  }

  /** Gives each field as a text, and leaves out those that are null. */
  static Map<String, String> read(String line) {
    Map<String, String> fields = new HashMap<>();
    for (Matcher field = FIELD.matcher(line); field.find(); ) {
      if (field.group(2) != null) fields.put(field.group(1), decode(field.group(2)));
      else if (!field.group(3).equals("null")) fields.put(field.group(1), field.group(3));
    }
    return fields;
  }

  private static String encode(Object value) {
    if (!(value instanceof String text)) return value.toString();
    return '"' + SPECIAL.matcher(text)
        .replaceAll(one -> String.format("\\\\u%04x", (int) one.group().charAt(0))) + '"';
  }

  private static String decode(String text) {
    return ESCAPE.matcher(text).replaceAll(one -> {
      char plain = one.group(1) != null
          ? (char) Integer.parseInt(one.group(1), 16)
          : "\"\\/\b\f\n\r\t".charAt("\"\\/bfnrt".indexOf(one.group(2)));
      return Matcher.quoteReplacement(String.valueOf(plain));
    });
  }
}
