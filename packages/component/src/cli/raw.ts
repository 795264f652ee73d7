/** It is a registered symbol because a component may bring its own copy of this package. */
const RAW = Symbol.for('mycelium.raw-lines')

/**
 * Marks the lines of a result as raw, such as a key's value or a QR code. A pipe or a file gets
 * them exactly. A terminal gets their line breaks, tabs and colors, but no other control character.
 */
export function asRaw(lines: readonly string[]): readonly string[] {
  return Object.assign([...lines], { [RAW]: true })
}

/** Returns whether {@link asRaw} has returned these lines. A copy of them is not raw. */
export function isRaw(lines: readonly string[]): boolean {
  return RAW in lines
}
