/** The minimum Node version. It equals `engines` in package.json, which npm does not enforce. */
export const NODE_MAJOR_MIN = 22
export const NODE_MINOR_MIN = 18
