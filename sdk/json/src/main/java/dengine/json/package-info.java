/// The JSON format of commands, results, events and state, for nodes and clients.
///
/// Whatever is written must be read back exactly, with any version of Gson that an application
/// chooses. Gson's streams do not guarantee that. Unless it is lenient, `JsonReader` rejects very
/// long numbers, and before 2.15 also some short ones, such as 184467440737095516160. Newer
/// versions stop at 255 levels of nesting, and older ones lack the method that raises this limit.
/// `JsonWriter` does not escape unpaired surrogates, so UTF-8 turns them into question marks. This
/// package therefore parses and prints JSON itself, and uses Gson only to reach the members of the
/// application's classes.
@NullMarked
@ApiStatus.Internal
package dengine.json;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
