package dengine.kv.history;

/// Computes the CRC32C of a concatenation from the checksums of its two halves, like zlib's
/// `crc32_combine`. Polynomials are bit-reflected: the highest bit is the coefficient of x⁰.
final class Crc32cMath {

  private static final int POLYNOMIAL = 0x82f63b78;
  private static final int ONE = 1 << 31;

  private Crc32cMath() {}

  /// The factor that moves a checksum past this many bytes: x to the power of their bits.
  static int shift(long bytes) {
    int result = ONE;
    int square = ONE >>> Byte.SIZE;
    for (long rest = bytes; rest != 0; rest >>>= 1) {
      if ((rest & 1) != 0) {
        result = multiply(result, square);
      }
      square = multiply(square, square);
    }
    return result;
  }

  /// The checksum of both halves.
  ///
  /// @param shift the [#shift] of the second half's length
  static int combine(int first, int second, int shift) {
    return multiply(shift, first) ^ second;
  }

  private static int multiply(int left, int right) {
    int product = 0;
    int term = right;
    for (int rest = left; rest != 0; rest <<= 1) {
      if (rest < 0) {
        product ^= term;
      }
      term = (term >>> 1) ^ (-(term & 1) & POLYNOMIAL);
    }
    return product;
  }
}
