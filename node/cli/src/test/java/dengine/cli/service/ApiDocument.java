package dengine.cli.service;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.util.stream.Stream;

/// Validates JSON against a node's document by the rules of OpenAPI 3.0.3. An unknown keyword is an
/// error, so that no constraint is ignored.
record ApiDocument(JsonObject root) {

  static ApiDocument of(ShopNodes nodes, String parameters) {
    String response =
        nodes.call(1, "openapi.json?unions=true" + parameters.replace('?', '&'), null);
    return new ApiDocument(JsonParser.parseString(response.substring(4)).getAsJsonObject());
  }

  JsonObject operation(String path) {
    return at(root, "paths", "/services/shop/" + path, "post");
  }

  boolean permitsRequest(String path, String json) {
    return permitsBody(at(operation(path), "requestBody"), json);
  }

  /// @param response as [ShopNodes#call] returns it
  boolean permitsResponse(String path, String response) {
    return permitsBody(
        at(operation(path), "responses", response.substring(0, 3)), response.substring(4));
  }

  boolean permits(String schema, String json) {
    return fits(at(root, "components", "schemas", schema), JsonParser.parseString(json));
  }

  private boolean permitsBody(JsonObject body, String json) {
    return fits(at(body, "content", "application/json", "schema"), JsonParser.parseString(json));
  }

  private static JsonObject at(JsonObject start, String... names) {
    JsonObject found = start;
    for (String name : names) {
      found = found.getAsJsonObject(name);
    }
    return found;
  }

  private boolean fits(JsonElement rules, JsonElement value) {
    JsonObject schema = rules.getAsJsonObject();
    if (schema.has("$ref")) {
      return fits(at(root, schema.get("$ref").getAsString().substring(2).split("/", -1)), value);
    }
    return (!schema.has("type") || hasType(schema, value))
        && schema.keySet().stream().allMatch(keyword -> obeys(schema, keyword, value));
  }

  private static boolean hasType(JsonObject schema, JsonElement value) {
    if (value.isJsonNull()) {
      return schema.has("nullable") && schema.get("nullable").getAsBoolean();
    }
    return switch (schema.get("type").getAsString()) {
      case "object" -> value.isJsonObject();
      case "array" -> value.isJsonArray();
      case "string" -> value.toString().startsWith("\"");
      case "boolean" -> value.toString().matches("true|false");
      case "integer" -> value.toString().matches("-?\\d+");
      case "number" -> value.toString().matches("-?\\d.*");
      default -> throw new AssertionError("unknown type in " + schema);
    };
  }

  private boolean obeys(JsonObject schema, String keyword, JsonElement value) {
    JsonElement rule = schema.get(keyword);
    return switch (keyword) {
      case "type", "description", "format" -> true;
      case "nullable" -> schema.has("type");
      case "enum" -> rule.getAsJsonArray().contains(value);
      case "anyOf" -> each(rule).anyMatch(one -> fits(one, value));
      default -> value.isJsonNull() || obeysForItsType(keyword, rule, value);
    };
  }

  private boolean obeysForItsType(String keyword, JsonElement rule, JsonElement value) {
    return switch (keyword) {
      case "minimum" -> value.getAsLong() >= rule.getAsLong();
      case "maximum" -> value.getAsLong() <= rule.getAsLong();
      case "minLength", "minItems", "minProperties" -> size(value) >= rule.getAsInt();
      case "maxLength", "maxItems", "maxProperties" -> size(value) <= rule.getAsInt();
      case "pattern" -> value.getAsString().matches(rule.getAsString());
      case "items" -> each(value).allMatch(one -> fits(rule, one));
      case "additionalProperties" ->
          value.getAsJsonObject().asMap().values().stream().allMatch(one -> fits(rule, one));
      case "required" -> each(rule).allMatch(one -> value.getAsJsonObject().has(one.getAsString()));
      // Stricter than the standard, so that a field cannot go undocumented.
      case "properties" ->
          value.getAsJsonObject().entrySet().stream()
              .allMatch(
                  one ->
                      rule.getAsJsonObject().has(one.getKey())
                          && fits(rule.getAsJsonObject().get(one.getKey()), one.getValue()));
      default -> throw new AssertionError("unknown keyword " + keyword);
    };
  }

  private static int size(JsonElement value) {
    if (value.isJsonObject()) {
      return value.getAsJsonObject().size();
    }
    return value.isJsonArray() ? value.getAsJsonArray().size() : value.getAsString().length();
  }

  private static Stream<JsonElement> each(JsonElement array) {
    return array.getAsJsonArray().asList().stream();
  }
}
