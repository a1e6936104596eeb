/// The JSON format of commands, results, events and state, for nodes and clients.
///
/// Replicas must agree on what bytes mean, but applications choose the version of Gson, and its
/// versions differ in what they accept. So this package parses and prints JSON itself, and uses
/// Gson only to reach the members of the application's classes.
@NullMarked
@ApiStatus.Internal
package dengine.json;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
