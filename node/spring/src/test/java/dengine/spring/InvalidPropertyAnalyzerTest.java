package dengine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.mock.env.MockEnvironment;

class InvalidPropertyAnalyzerTest {

  @ParameterizedTest
  @CsvSource({
    "dengine.embedded.directory, Fix the problem above",
    "dengine.embedded.cluster.db-root-dir, Fix the problem above",
    "dengine.embedded.members, Correct the property"
  })
  void aProblemWithTheDataDoesNotSuggestAnotherDirectory(String property, String action) {
    var environment = new MockEnvironment().withProperty(property, "data");
    ConfigurationPropertySources.attach(environment);
    var failure = new InvalidConfigurationPropertyValueException(property, "data", "a reason");

    var analysis = new InvalidPropertyAnalyzer(environment).analyze(failure);

    assertThat(analysis.getAction()).startsWith(action);
  }
}
