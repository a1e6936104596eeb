package dengine.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.gson.annotations.SerializedName;
import java.io.IOException;
import java.lang.annotation.ElementType;
import java.lang.annotation.Target;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class TypeGraphTest {
  enum Tier {
    @SerializedName(value = "STALLS", alternate = "PIT")
    STALLS
  }

  sealed interface Part {
    record Leaf(byte[] data) implements Part {}

    record Fork(List<Part> parts) implements Part {}
  }

  record Buy(
      int seats,
      Tier tier,
      Optional<UUID> id,
      Map<Tier, Long> prices,
      Map<List<Integer>, Part> parts) {}

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'Buy':{}}",
        "{'Sell':{}}",
        "{'Buy':{'seats':null}}",
        "{'Buy':{'seats':3000000000}}",
        "{'Buy':{'tier':'PIT'}}",
        "{'Buy':{'tier':'BOX'}}",
        "{'Buy':{'note':'','seats':1}}",
        "{'Buy':{'note':'window'}}",
        "{'Buy':{'id':'123E4567-e89b-12d3-a456-426614174000'}}",
        "{'Buy':{'id':'123e4567-e89b-12d3-a456-42661417400'}}",
        "{'Buy':{'prices':{'STALLS':1}}}",
        "{'Buy':{'prices':{'BOX':1}}}",
        "{'Buy':{'parts':[[[1],{'Fork':{'parts':[{'Leaf':{'data':'AA=='}}]}}]]}}",
        "{'Buy':{'parts':[[[1],{'Fork':{'parts':[{'Twig':{}}]}}]]}}"
      })
  void aDescriptionAcceptsWhatTheClassesDecode(String text) throws IOException {
    byte[] bytes = text.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
    for (Json<Buy> json : List.of(Json.variants(Buy.class), Json.variantsAsReleased(Buy.class))) {
      TypeGraph.Check check = TypeGraph.decode(json.describe().encode()).check();

      Throwable ofClasses = catchThrowable(() -> json.decode(bytes));
      Throwable ofDescription = catchThrowable(() -> check.require(bytes, 0));

      assertThat(ofDescription == null).as("%s", ofClasses).isEqualTo(ofClasses == null);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"1-1-1-1-1", "123e4567-e89b-12d3-a456-42661417400"})
  void aTruncatedUuidIsRejected(String text) {
    byte[] bytes = ('"' + text + '"').getBytes(StandardCharsets.UTF_8);

    assertThatThrownBy(() -> Json.value(UUID.class).decode(bytes)).hasMessageContaining(text);
  }

  /// Like Kotlin's annotations, these are only in the class file.
  interface Hidden {
    @interface Nullable {}

    @interface NotNullable {}

    @interface Column {
      String[] names();

      Thread.State state();

      Nullable nested();
    }
  }

  record Noted(
      @Hidden.NotNullable String item,
      @Hidden.Column(
              names = {"a", "b"},
              state = Thread.State.NEW,
              nested = @Hidden.Nullable)
          String place,
      @Hidden.Column(
              names = {"a", "b"},
              state = Thread.State.NEW,
              nested = @Hidden.Nullable)
          @Hidden.Nullable
          String note) {}

  @Test
  void aNullableThatReflectionDoesNotShowMakesAComponentOptional() {
    assertThat(Json.value(Noted.class).describe().root().optional()).containsExactly("note");
  }

  interface OnTypes {
    @Target(ElementType.TYPE_USE)
    @interface Nullable {}
  }

  record Tagged(List<@OnTypes.Nullable String> tags, @OnTypes.Nullable String note) {}

  @Test
  void aHiddenNullableOnATypeCountsUnlessItIsOnTheElements() {
    assertThat(Json.value(Tagged.class).describe().root().optional()).containsExactly("note");
  }
}
