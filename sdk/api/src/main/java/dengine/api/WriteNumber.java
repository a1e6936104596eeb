package dengine.api;

/// A number by which the cluster knows a write again: sent twice with the same number, it takes
/// effect once, and gets the same answer. `GrpcClient` numbers its writes by itself.
///
/// Errors are not remembered: the refusal of one attempt says nothing about another one.
///
/// @param session a lease that no other client uses for this, see [Leases]. It belongs to the
///     user of its first write. Each write leaves it at least half of its time; when it is over,
///     its numbers are forgotten
/// @param number 1 for the first write of the session, and at most 4096 above `answered`
/// @param answered all writes up to this number have their answers, and will not be sent again
public record WriteNumber(long session, long number, long answered) {

  public WriteNumber {
    if (session < 1 || number <= answered || answered < 0) {
      throw new InvalidRequestException(
          "number of a write", number, "above " + answered + ", of a session above 0");
    }
  }
}
