package dengine.embedded.http.console;

import com.google.gson.JsonObject;
import dengine.api.Bytes;
import dengine.api.Condition;
import dengine.api.Condition.Comparison;
import dengine.api.Operation;
import dengine.api.PermissionDeniedException;
import dengine.api.TimeToLive;
import dengine.api.Transaction;
import dengine.api.TransactionResult;
import dengine.embedded.http.HttpPost;
import dengine.kv.request.Request;
import java.util.Optional;

/// Creates, changes and deletes keys. A write succeeds only if the key is still at the request's
/// `revision`, or is still absent if that is 0. A request that names the revision at which the key
/// was `created` instead accepts any later version, unless the key has been deleted meanwhile.
final class KeyEdits {

  /// The key is no longer as the user saw it. Nothing was written.
  static final class ConflictException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    ConflictException(String message) {
      super(message);
    }
  }

  private KeyEdits() {}

  /// Keeps the lease or TTL of an existing key.
  static JsonObject put(Visitor visitor, HttpPost post) {
    Bytes key = Wire.bytes(post.query(), "key");
    Operation put =
        creates(post)
            ? Operation.put(key, post.body())
            : Operation.put(key, post.body(), TimeToLive.KEEP);
    return write(visitor, post, "console-put", put);
  }

  static JsonObject delete(Visitor visitor, HttpPost post) {
    return write(
        visitor, post, "console-delete", Operation.delete(Wire.bytes(post.query(), "key")));
  }

  /// The transaction's own audit line names neither the operation nor whether its condition held.
  private static JsonObject write(Visitor visitor, HttpPost post, String call, Operation change) {
    JsonObject json = new JsonObject();
    String result = "ok";
    try {
      Optional<String> denial =
          isSameOrigin(post)
              ? visitor.whyReadOnly(change.key())
              : Optional.of("only the console's own page may send this request");
      if (denial.isPresent()) {
        throw new PermissionDeniedException(denial.get());
      }
      json.addProperty("revision", commit(visitor, change, post));
      return json;
    } catch (RuntimeException failure) {
      result = failure.getClass().getSimpleName().replace("Exception", "");
      throw failure;
    } finally {
      visitor.audit(call, change.key().toString(), result);
    }
  }

  private static long number(HttpPost post, String name) {
    return Wire.number(post.query(), name, 10);
  }

  private static boolean creates(HttpPost post) {
    return number(post, "revision") == 0 && number(post, "created") == 0;
  }

  private static long commit(Visitor visitor, Operation change, HttpPost post) {
    long created = number(post, "created");
    Condition asSeen =
        created == 0
            ? Condition.modRevision(change.key(), Comparison.EQUAL, number(post, "revision"))
            : Condition.createRevision(change.key(), Comparison.EQUAL, created);
    TransactionResult result =
        visitor.run(new Request.Commit(Transaction.when(asSeen).then(change)));
    if (!result.succeeded()) {
      // The other write may be the user's own, if its response was lost.
      throw new ConflictException(
          creates(post)
              ? "this key already exists"
              : "the key has been written or deleted since you loaded it, so this attempt was not"
                  + " applied");
    }
    return result.revision();
  }

  /// Browsers attach the user's password even to requests from other sites. Such a site can only
  /// set a custom header after a CORS preflight, which this server never grants. The other headers
  /// cover proxies that do grant it; browsers omit `Sec-Fetch-Site` over plain HTTP.
  private static boolean isSameOrigin(HttpPost post) {
    return post.query().headers().containsKey(PageAccess.SCRIPT_HEADER)
        && !post.query().isFromOtherOrigin();
  }
}
