/** Exports for tests of a whole node. These names may change at any time. */
export { CONSOLE_BYTES_MAX, CONSOLE_LINES_MAX } from './core/console-tail.ts'
export { FIRST_VM } from './component/dev.ts'
export { checkWay } from './component/gateway/uplink.ts'
