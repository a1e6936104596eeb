package dengine.cli.export;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.Bytes;
import dengine.cli.context.CommandException;
import dengine.cli.output.Encoding;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ExportFileTest {
  private static final String A = "{'key':'a','value':'ö}'}";
  private static final String B = "{'key':'b','value':''}";
  private static final String ETCD = "{'header':{'cluster_id':14841639068965178418},'kvs':[";
  private static final String ETCD_A = "{'key':'YQ==','mod_revision':2,'value':'w7Z9'}";
  private static final String ETCD_B = "{'key':'Yg==','mod_revision':3}";
  private static final String FIRST_PAGE = "{'revision':3,'entries':[" + A + "],'next':'b'}\n";

  @TempDir Path directory;
  private final List<String> warnings = new ArrayList<>();
  private Bytes prefix = Bytes.EMPTY;
  private @Nullable Encoding encoding;
  private boolean allowsUnknownTtls;

  @ParameterizedTest
  @ValueSource(
      strings = {
        A + "\n" + B,
        A + "\uFEFF" + B + A,
        "[" + A + "," + B + "][]",
        FIRST_PAGE + "{'entries':[" + B + "],'revision':3}",
        ETCD + ETCD_A + "," + ETCD_B + "],'count':'2'}{'header':{}}",
        ETCD + ETCD_A + "],'more':true}" + ETCD + ETCD_A + "," + ETCD_B + "]}",
        "[{'header':{},'deleted':1,'prev_kvs':[" + ETCD_A + "]}," + B + "]"
      })
  void everyLayoutIsReadInEveryEncoding(String text) throws IOException {
    for (String charset : List.of("UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE")) {
      String saved = "\uFEFF" + text.replace(",", ",\r\n  ") + "\r\n";
      assertThat(read(saved, Charset.forName(charset))).as(charset).containsExactly("a=ö}", "b=");
    }
    assertThat(read(text, UTF_8)).containsExactly("a=ö}", "b=");
  }

  @Test
  void charactersMaySpanBuffersAndOnlyUtf16CausesAWarning() throws IOException {
    String value = "😀]€\uFFFD\uFEFF".repeat(10_000);
    String text = "{'key':'a','value':'" + value + "'}";

    assertThat(read(text, UTF_8)).containsExactly("a=" + value);
    assertThat(warnings).isEmpty();
    assertThat(read("\uFEFF" + text, UTF_16LE)).containsExactly("a=" + value);
    assertThat(warnings).singleElement().asString().contains("PowerShell");
  }

  @Test
  void aDocumentThatIsCutAnywhereIsRejected() {
    String text = ETCD + ETCD_A + "],'more':false}";
    for (int length = 1; length < text.length(); length++) {
      rejects(text.substring(0, length), UTF_8, "ends in the middle");
    }
  }

  @Test
  void incompleteOutputIsRejected() {
    rejects(ETCD + ETCD_B + "]}", UTF_8, "without --keys-only");
    rejects(ETCD + ETCD_A + "],'more':true}", UTF_8, "truncated");
    rejects(FIRST_PAGE + "{'entries':[{'key':'c','value':''}]}", UTF_8, "line 1 was truncated");
    rejects("{'header':{},'count':2}", UTF_8, "only a count");
    rejects("{'header':{},'responses':[]}", UTF_8, "not a list of keys");
    rejects("{'type':'put','revision':2,'key':'a','value':''}", UTF_8, "events of a watch");
    rejects(B + "{'key':'b','value':'','ttl_ms':5}", UTF_8, "duplicate key b");
  }

  @Test
  void otherFilesAreRejectedWithTheirReason() {
    rejects("\uFEFF\r\n", UTF_16LE, "is empty");
    rejects("/a\n1\n", UTF_8, "'etcdctl get -w json'");
    rejects(B + "\r\ndengine: exported 1 key", UTF_8, "line 2: not JSON");
    rejects(B + "\n" + A + "\n" + B, ISO_8859_1, "line 2: not valid UTF-8");
    rejects(B + "\n{\0", UTF_8, "line 2: not valid UTF-8 text, because it has a zero character");
    rejects("\uFEFF\0\0\0", UTF_16LE, "not valid UTF-32LE");
    rejects(B, UTF_16LE, "line 1: not valid UTF-8");
    rejects("\213\b", ISO_8859_1, "uncompressed UTF-8");
  }

  @Test
  void aLeasedKeyFromEtcdDoesNotBecomePermanent() throws IOException {
    String text = ETCD + ETCD_A + ",{'key':'Yg==','lease':7587899893811446023}]}";
    rejects(text, UTF_8, "the key b has a lease");

    prefix = Bytes.of("a");

    assertThat(read(text, UTF_8)).containsExactly("a=ö}");
  }

  @Test
  void aKeyWhoseTtlIsUnknownBecomesPermanentOnlyOnRequest() throws IOException {
    String text = A + "{'key':'lock/a','value':'me','mod_revision':2}";
    rejects(text, UTF_8, "pass --no-ttl");

    prefix = Bytes.of("a");
    assertThat(read(text, UTF_8)).containsExactly("a=ö}");

    prefix = Bytes.EMPTY;
    allowsUnknownTtls = true;
    assertThat(read(text, UTF_8)).containsExactly("a=ö}", "lock/a=me");
  }

  @Test
  void keysThatMayBeBase64NeedAnEncoding() throws IOException {
    rejects(ETCD_A, UTF_8, "--encoding base64");
    rejects("{'key':'b','value':'','mod_revision':2}" + ETCD_A, UTF_8, "--encoding base64");

    encoding = Encoding.BASE64;
    assertThat(read(ETCD_A, UTF_8)).containsExactly("a=ö}");

    allowsUnknownTtls = true;
    encoding = Encoding.UTF8;
    assertThat(read(ETCD_A, UTF_8)).containsExactly("YQ===w7Z9");
    encoding = null;
    assertThat(read("{'key':'name','value':'shop','mod_revision':2}", UTF_8))
        .containsExactly("name=shop");
  }

  private void rejects(String text, Charset charset, String reason) {
    assertThatThrownBy(() -> read(text, charset))
        .isInstanceOf(CommandException.class)
        .hasMessageContaining(reason);
  }

  private List<String> read(String text, Charset charset) throws IOException {
    Path path = Files.write(directory.resolve("keys"), text.replace('\'', '"').getBytes(charset));
    ExportFile file = new ExportFile(path, "keys", prefix, encoding, allowsUnknownTtls);
    assertThat(file.isText()).isTrue();
    int count = file.validate(warnings::add);
    List<String> keys = new ArrayList<>();
    file.forEach(record -> keys.add(record.key().text() + "=" + record.value().text()));
    assertThat(keys).hasSize(count);
    return keys;
  }
}
