/** The name of the component, and of its directory. */
export const NODE_KEY = 'node-key'
/** The file that exists from the command until the replacement is complete. */
export const REPLACEMENT_FILE = 'replacement.json'
export const RESTART = 'sudo systemctl restart mycelium'
