/**
 * Refuses a Node that lacks what the libraries use. Every built file of a library imports this
 * module first, so it must import nothing. A program in a browser has no `process`, and passes.
 */

/** The oldest version of Node that the libraries support. */
export const NODE_VERSION_MIN = '22.18'

const running = globalThis.process?.versions?.node ?? NODE_VERSION_MIN
const [major = 0, minor = 0] = running.split('.').map(Number)
const [majorMin = 0, minorMin = 0] = NODE_VERSION_MIN.split('.').map(Number)
const message = `the @mycelium libraries need Node ${NODE_VERSION_MIN} or newer, this is ${running}`

if (major < majorMin) throw new Error(message)
// Most libraries work on the earlier versions of Node 22, and programs may rely on that.
if (major === majorMin && minor < minorMin)
  process.emitWarning(message, { code: 'MYCELIUM_OLD_NODE' })
