/**
 * The planners with which a network maintains its own machines. They do no I/O.
 *
 * @packageDocumentation
 */
export {}
