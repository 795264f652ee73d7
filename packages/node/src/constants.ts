/** The minimum Node version. It equals `engines` in package.json, which npm does not enforce. */
export const NODE_MAJOR_MIN = 26

/** How long a daemon without a majority looks for a component that it has not heard of. */
export const COMPONENT_LOOKUP_MS_MAX = 3_000
