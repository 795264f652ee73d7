/** RFB messages for the tests of the relay. */
import type { RelayEffect } from '../../../src/core/screen/relay.ts'
import { PICTURE_FORMAT } from '../../../src/core/screen/picture.ts'
import { encodeInit, type Size, u32, VERSION } from '../../../src/core/screen/rfb.ts'

export const SIZE: Size = { width: 640, height: 480 }
export const KEY_DOWN: Uint8Array = Uint8Array.of(4, 1, 0, 0, 0, 0, 0, 97)

export const handshakeOf = (size: Size): Uint8Array =>
  Uint8Array.of(...VERSION, 1, 1, ...u32(0), ...encodeInit(size, PICTURE_FORMAT, 'QEMU'))

/** Returns an update with one rectangle. */
export const updateOf = (size: Size, encoding: number, data: Iterable<number> = []): Uint8Array =>
  Uint8Array.of(...[1, 0, (size.width << 16) | size.height, encoding].flatMap(u32), ...data)

export const sent = (
  to: 'to-viewer' | 'to-server',
  effects: readonly RelayEffect[],
): Uint8Array[] => effects.flatMap((effect) => (effect.type === to ? [effect.bytes] : []))
