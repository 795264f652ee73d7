/** Exports for tests of a whole node. These names may change at any time. */
export { CONSOLE_BYTES_MAX, CONSOLE_LINES_MAX } from './core/supervisor/console-tail.ts'
export { FIRST_VM } from './component/dev.ts'
export { readExactly, responseTo } from './component/cli/screen/viewer-login.ts'
export { MessageReader } from './core/screen/message-reader.ts'
export { Picture, PICTURE_FORMAT, PICTURE_SETTINGS } from './core/screen/picture.ts'
export { encodeRequest, readServerMessage } from './core/screen/rfb.ts'
export {
  /** @deprecated Import it from `@mycelium/lan`. */
  checkWay,
} from '@mycelium/lan'
