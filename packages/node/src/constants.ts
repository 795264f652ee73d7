/** As `engines` in package.json says, which npm tells and does not enforce. */
export const NODE_MAJOR_MIN = 22
export const NODE_MINOR_MIN = 18
