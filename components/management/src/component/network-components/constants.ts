/** The name of this component, and so of its directory. */
export const SUPPLIER = 'network-components'
/** The prefix of the records. Only authorities may write below `config/`. */
export const COMPONENTS_PREFIX = 'config/components/'
/** The file of an archive that exports the component. */
export const ENTRY_FILE = 'component.mjs'

/** The number of components that a network may have. Each node announces those that it stores. */
export const COMPONENTS_MAX = 32
/** The size limit of the description of a component's commands, which is part of its record. */
export const OUTLINE_BYTES_MAX = 65_536

/** How long a new version has to keep running on each node that tries it. */
export const HOLD_SECONDS_DEFAULT = 10
export const HOLD_SECONDS_MAX = 3_600
