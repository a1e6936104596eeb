/// Conformance suites: the rules that every state machine and every storage engine must follow, as
/// checks for implementations of your own.
///
/// Describe your implementation with a [dengine.testkit.conformance.StateMachineSubject] or a
/// [dengine.testkit.conformance.StorageSubject]. Pass it to
/// [dengine.testkit.conformance.StateMachineConformance] or
/// [dengine.testkit.conformance.StorageEngineConformance] to get a
/// [dengine.testkit.conformance.Conformance]. The suite needs no test framework. With JUnit,
/// [dengine.testkit.conformance.ConformanceTest] reports one test per rule.
@NullMarked
package dengine.testkit.conformance;

import org.jspecify.annotations.NullMarked;
