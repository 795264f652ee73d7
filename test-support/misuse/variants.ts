/** Derives wrong argument lists from a valid one. */
import { inspect } from 'node:util'

/** An argument list with one mistake. */
export interface Variant {
  /** The argument's index and the fields below it, such as `1.ttlMs`. */
  readonly path: string
  readonly description: string
  /** Whether the list may be valid, as when an optional argument is left out. */
  readonly mayBeValid: boolean
  /** Puts the mistake into a valid list, which it does not modify. */
  apply(valid: readonly unknown[]): unknown[]
}

type Fields = Record<string, unknown>

/** The depth to which the fields of an argument are replaced. */
const DEPTH_MAX = 4

/** One value of each kind. Those that may be valid come last, since they may change data. */
const WRONG: readonly unknown[] = [
  'wrong',
  7,
  7n,
  true,
  Symbol('wrong'),
  (): void => {},
  [7],
  new Uint8Array(7),
  Promise.resolve(),
  {},
  null,
  undefined,
]

/** Returns each value of another kind in each place of `valid`, and some mistakes of form. */
export function variantsOf(valid: readonly unknown[]): Variant[] {
  const variants = valid.flatMap((value, index) => variantsAt([String(index)], value))
  if (isPlain(valid.at(-1))) {
    variants.push({
      ...replacing([String(valid.length - 1), 'unknownOption'], 7),
      description: 'an unknown option',
    })
  }
  if (valid.length > 1) {
    const apply = (list: readonly unknown[]): unknown[] => list.slice(1)
    variants.push({ path: '', description: 'no first argument', mayBeValid: true, apply })
  }
  return variants
}

/** Returns `value` with `signal` in place of each signal in it or in its plain objects. */
export function withSignal(value: unknown, signal: AbortSignal): unknown {
  if (value instanceof AbortSignal) return signal
  const hasSignal = isPlain(value) && value['signal'] instanceof AbortSignal
  return hasSignal ? { ...value, signal } : value
}

function variantsAt(path: readonly string[], valid: unknown): Variant[] {
  const here = WRONG.filter((wrong) => kindOf(wrong) !== kindOf(valid) || isPlain(wrong))
  const variants = here.map((wrong) => replacing(path, wrong))
  if (path.length === DEPTH_MAX) return variants
  return variants.concat(
    fieldsOf(valid, path.length).flatMap(([name, field]) => variantsAt([...path, name], field)),
  )
}

/** Returns the parts of data. A collaborator, which has methods, stays whole. */
function fieldsOf(value: unknown, depth: number): [string, unknown][] {
  if (Array.isArray(value)) return Object.entries(value).slice(0, 1)
  if (!isPlain(value) || Symbol.asyncDispose in value) return []
  const hasMethods = Object.values(value).some((field) => typeof field === 'function')
  return depth > 1 && hasMethods ? [] : Object.entries(value)
}

function replacing(path: readonly string[], wrong: unknown): Variant {
  const shown = wrong instanceof Promise ? 'a promise' : inspect(wrong, { compact: true })
  return {
    path: path.join('.'),
    description: `${path.join('.')} = ${shown}`,
    mayBeValid: wrong === undefined || wrong === null || isPlain(wrong),
    apply: (valid) => replaced(valid, path, wrong) as unknown[],
  }
}

function replaced(value: unknown, [name, ...rest]: readonly string[], wrong: unknown): unknown {
  if (name === undefined) return wrong
  const copy = Array.isArray(value) ? [...(value as unknown[])] : { ...(value as Fields) }
  return Object.assign(copy, { [name]: replaced((value as Fields)[name], rest, wrong) })
}

function kindOf(value: unknown): string {
  if (Array.isArray(value)) return 'array'
  if (value instanceof Uint8Array) return 'bytes'
  if (value instanceof Promise) return 'promise'
  return value === null ? 'null' : typeof value
}

function isPlain(value: unknown): value is Fields {
  return value instanceof Object && Object.getPrototypeOf(value) === Object.prototype
}
