package dengine.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

final class RocksErrorsTest {

  @ParameterizedTest
  @CsvSource({
    "Corruption, block checksum mismatch, true",
    "IOError, While pread offset 0 len 4096: 000009.sst: Input/output error, true",
    "IOError, While pread offset 0 len 4096: 000009.sst: I/O error, true",
    "IOError, While open a file for random read: 000009.sst: Too many open files, false"
  })
  void onlyLostDataCountsAsCorruption(Status.Code code, String text, boolean expected) {
    var failure = new RocksDBException(text, new Status(code, Status.SubCode.None, text));

    assertThat(RocksErrors.isCorruption(RocksErrors.of("reading", Path.of("state"), failure)))
        .isEqualTo(expected);
    assertThat(RocksErrors.hasWrongBytes(RocksErrors.of("opening", Path.of("state"), failure)))
        .isEqualTo(code == Status.Code.Corruption);
  }
}
