/**
 * Test support: the components of several nodes in one process, on a clock of the test's choice.
 *
 * @packageDocumentation
 */
export { createTestNetwork } from './testing/test-network.ts'
export type {
  TestCallOptions,
  TestNetwork,
  TestNetworkDeps,
  TestNetworkInit,
  TestNode,
  TestNodeType,
  TestOutput,
} from './testing/types.ts'
