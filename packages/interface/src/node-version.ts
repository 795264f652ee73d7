/**
 * Refuses a Node that lacks what the libraries use. Every built file of a library imports this
 * module first, so it must import nothing. A program in a browser has no `process`, and passes.
 */

/** The oldest version of Node that the libraries support. */
export const NODE_VERSION_MIN = '26'

const running = globalThis.process?.versions?.node ?? NODE_VERSION_MIN

if (Number.parseInt(running, 10) < Number(NODE_VERSION_MIN))
  throw new Error(
    `the @mycelium libraries need Node ${NODE_VERSION_MIN} or newer, this is ${running}`,
  )
