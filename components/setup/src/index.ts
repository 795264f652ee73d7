/**
 * The first start of a node, which `up` and `join` share.
 *
 * @packageDocumentation
 */
export { joinAndStart, joinOnly, setUp, type UpInit } from './first-start.ts'
export { setUpStandalone } from './standalone.ts'
export { isServiceStarted } from './systemd.ts'
