/** The events of QMP's `input-send-event` that release all keys and buttons. */

export interface InputEvent {
  readonly type: 'key' | 'btn'
  readonly data: object
}

/** The ranges of a PC keyboard's scan codes. QEMU writes the prefix 0xe0 as the highest bit. */
const SCAN_CODES = [
  [0x01, 0x53],
  [0x56, 0x58],
  [0x9c, 0x9d],
  [0xb5, 0xb5],
  [0xb8, 0xb8],
  [0xc7, 0xc9],
  [0xcb, 0xcb],
  [0xcd, 0xcd],
  [0xcf, 0xd3],
  [0xdb, 0xdd],
] as const

export const KEY_RELEASES: readonly InputEvent[] = SCAN_CODES.flatMap(([first, last]) =>
  Array.from({ length: last - first + 1 }, (_, index) => ({
    type: 'key',
    data: { down: false, key: { type: 'number', data: first + index } },
  })),
)

export const BUTTON_RELEASES: readonly InputEvent[] = ['left', 'middle', 'right'].map((button) => ({
  type: 'btn',
  data: { down: false, button },
}))
