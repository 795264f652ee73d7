/** The name of the component, and of its directory. */
export const NODE_KEY = 'node-key'
/** The file that exists from the command until the replacement is complete. */
export const REPLACEMENT_FILE = 'replacement.json'
export const RESTART = 'sudo systemctl restart mycelium'
/** The pause after a failed step. A node that has just started may not reach a majority yet. */
export const RETRY_MS = 2_000
