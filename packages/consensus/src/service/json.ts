/** Lossless JSON. `JSON.stringify` alone turns a `Map` into `{}` and `NaN` into `null`. */
import { checkRange } from '@mycelium/interface'
import { JSON_DEPTH_MAX } from '../constants.ts'

/**
 * Returns the JSON of the argument `name`. Properties that are `undefined` are left out.
 *
 * @throws {TypeError} JSON cannot represent it
 * @throws {RangeError} the JSON has more than `bytesMax` bytes
 */
export function jsonOf(
  name: string,
  value: unknown,
  bytesMax: number,
  depthMax: number = JSON_DEPTH_MAX,
): string {
  const flaw = flawIn(value, depthMax)
  if (flaw !== undefined) throw new TypeError(`${name}${flaw}`)
  const json = JSON.stringify(value)
  checkRange(`${name}'s size as JSON`, Buffer.byteLength(json), [0, bytesMax])
  return json
}

/** Parses JSON into a value that nobody can change. */
export function parseFrozen(json: string): unknown {
  return JSON.parse(json, (_, value: unknown) => Object.freeze(value))
}

/** Returns the path to the first part that is not JSON, followed by a complaint. */
function flawIn(value: unknown, depthLeft: number): string | undefined {
  if (value === null || typeof value === 'string' || typeof value === 'boolean') return undefined
  if (Number.isFinite(value)) return undefined
  if (typeof value !== 'object') {
    const isShown = typeof value === 'number' || value === undefined
    return ` must be a JSON value, got ${isShown ? String(value) : `a ${typeof value}`}`
  }
  const isArray = Array.isArray(value)
  const prototype: unknown = Object.getPrototypeOf(value)
  if (!isArray && prototype !== null && Object.getPrototypeOf(prototype) !== null) {
    return ` must be a JSON value, got an instance of ${value.constructor.name}`
  }
  if (depthLeft === 0) return ` is nested more than ${JSON_DEPTH_MAX} deep, or contains itself`
  for (const [key, item] of isArray ? value.entries() : Object.entries(value)) {
    const flaw = item === undefined && !isArray ? undefined : flawIn(item, depthLeft - 1)
    if (flaw !== undefined) return `${isArray ? `[${key}]` : `.${key}`}${flaw}`
  }
  return undefined
}
