package conduit.mail;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.stream.Collectors.joining;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;

/// Speaks just enough SMTP to accept a message, or to reject its recipient.
final class MailServer implements AutoCloseable {

  private final ServerSocket listener;
  private final Map<String, Integer> rejectionsLeft = new ConcurrentHashMap<>();
  private final BlockingQueue<String> messages = new LinkedBlockingQueue<>();

  MailServer() {
    try {
      listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
    Thread.ofPlatform().daemon().start(this::serve);
  }

  int port() {
    return listener.getLocalPort();
  }

  void reject(String address, int times) {
    rejectionsLeft.put("RCPT TO:<" + address + ">", times);
  }

  /// The headers and the text of the next message, or null if none arrives.
  @Nullable String awaitMessage() throws InterruptedException {
    return messages.poll(1, MINUTES);
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }

  private void serve() {
    while (!listener.isClosed()) {
      try (Socket client = listener.accept()) {
        converse(
            new BufferedReader(new InputStreamReader(client.getInputStream(), US_ASCII)),
            new PrintStream(client.getOutputStream(), true, US_ASCII));
      } catch (IOException failure) {
        if (!listener.isClosed()) {
          throw new UncheckedIOException(failure);
        }
      }
    }
  }

  private void converse(BufferedReader in, PrintStream out) throws IOException {
    out.print("220 Ready\r\n");
    for (String command = in.readLine(); command != null; command = in.readLine()) {
      boolean rejects = rejectionsLeft.merge(command, -1, Integer::sum) >= 0;
      if (command.equals("DATA")) {
        out.print("354 Continue\r\n");
        messages.add(in.lines().takeWhile(line -> !line.equals(".")).collect(joining("\n")));
      }
      out.print(rejects ? "554 Rejected\r\n" : "250 OK\r\n");
    }
  }
}
