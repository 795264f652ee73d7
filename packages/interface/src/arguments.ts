/**
 * Checks of the arguments of public functions, for callers that no compiler has checked. A wrong
 * type gives a `TypeError` that begins with the argument's name. This file imports nothing, so
 * cores may use it.
 *
 * @packageDocumentation
 */

// Cores are compiled without the types of Node.
declare const process: { emitWarning(message: string, options: { code: string }): void }

/** The kinds of values, each with its name in messages and its test. */
const KINDS: Record<Kind, readonly [words: string, test: (value: unknown) => boolean]> = {
  any: ['anything', () => true],
  array: ['an array', (value) => Array.isArray(value)],
  bigint: ['a bigint', (value) => typeof value === 'bigint'],
  boolean: ['a boolean', (value) => typeof value === 'boolean'],
  bytes: ['a Uint8Array', (value) => value instanceof Uint8Array || tagOf(value) === 'Uint8Array'],
  function: ['a function', (value) => typeof value === 'function'],
  iterable: ['an iterable', (value) => hasMethods(value, [Symbol.iterator])],
  number: ['a number', (value) => typeof value === 'number'],
  object: ['an object', (value) => isObject(value)],
  signal: ['an AbortSignal', (value) => hasMethods(value, ['throwIfAborted'])],
  string: ['a string', (value) => typeof value === 'string'],
  strings: ['an array of strings', (value) => Array.isArray(value) && value.every(KINDS.string[1])],
}

/** `object` excludes arrays, bytes and promises, and `iterable` excludes strings. */
type Kind =
  | 'any'
  | 'array'
  | 'bigint'
  | 'boolean'
  | 'bytes'
  | 'function'
  | 'iterable'
  | 'number'
  | 'object'
  | 'signal'
  | 'string'
  | 'strings'

/**
 * What an argument must be: a kind such as `'string'`, either of two as in `'string|bytes'`, or an
 * object with the listed methods. A final `?` also allows `undefined` and `null`.
 */
export type ArgumentType = `${Kind}${'' | `|${Kind}`}${'' | '?'}` | readonly string[]

/** The type of each field. None may be left out, so a new option cannot count as unknown. */
export type Shape<Fields> = { readonly [Name in keyof NonNullable<Fields>]-?: ArgumentType }

/** The shape of `AbortOptions`. */
export const ABORT_OPTIONS = { signal: 'signal?' } as const

/** Returns the `AbortOptions` within a wider object, of whose other fields a library would warn. */
export function signalOnly(options?: { readonly signal?: AbortSignal | undefined }): {
  readonly signal?: AbortSignal
} {
  return options?.signal ? { signal: options.signal } : {}
}

/** Messages do not show the value of an argument with such a name, or of one for bytes. */
const SECRET = /secret|pass|token|private|seed/i
/** The most characters of a string that a message shows. */
const SHOWN_MAX = 40
/** The number of warnings that are remembered, so that they are not repeated. */
const WARNINGS_MAX = 256
const warned = new Set<string>()

/**
 * Checks the type of the argument `name`.
 *
 * @throws {TypeError} if it is wrong
 */
export function checkType(name: string, value: unknown, type: ArgumentType): void {
  if (!isOfType(value, type)) throw new TypeError(complaintOf(name, value, type))
}

/**
 * Checks that the argument `name` is an object, and the types of the listed fields. It may have
 * others.
 *
 * @throws {TypeError} if a type is wrong
 */
export function checkFields<Fields>(
  name: string,
  value: Fields,
  shape: Partial<Shape<Fields>>,
): void {
  checkType(name, value, 'object')
  for (const [field, type] of Object.entries<ArgumentType>(shape as Shape<Record<string, 0>>)) {
    checkType(field, (value as Record<string, unknown>)[field], type)
  }
}

/**
 * Checks the options of the function `caller`. Absent options count as empty.
 *
 * @throws {TypeError} if an option is unknown or has a wrong type
 */
export function checkOptions<Fields>(caller: string, options: Fields, shape: Shape<Fields>): void {
  inspectOptions(caller, options, shape, (_, message) => {
    throw new TypeError(message)
  })
}

/**
 * Works like {@link checkOptions} for a function that a release had without the check. It only
 * warns of what such a release may have accepted: options that are no object, an unknown option, a
 * number that is given as a string, and a boolean of any type.
 *
 * @throws {TypeError} if an option has another wrong type
 */
export function checkReleasedOptions<Fields>(
  caller: string,
  options: Fields,
  shape: Shape<Fields>,
): void {
  inspectOptions(caller, options, shape, warnOnce)
}

/** Calls {@link checkReleasedOptions}, and returns the options that have a value. */
export function givenOptions<Fields extends object>(
  caller: string,
  options: Fields | undefined,
  shape: Shape<Fields>,
): Fields {
  checkReleasedOptions<Fields | undefined>(caller, options, shape)
  const entries = Object.keys(shape).map((name) => [name, options?.[name as keyof Fields]])
  return Object.fromEntries(
    entries.filter(([, value]) => value !== undefined && value !== null),
  ) as Fields
}

/**
 * Checks the arguments of a released factory `caller(deps, init)`: `deps` as {@link checkFields}
 * does, and `init` as {@link checkReleasedOptions} does.
 *
 * @throws {TypeError} if a type is wrong, or if only one of the two objects is given
 */
export function checkFactory<Deps, Init>(
  caller: string,
  [deps, depsShape]: readonly [Deps, NoInfer<Partial<Shape<Deps>>>],
  [init, initShape]: readonly [Init, NoInfer<Shape<Init>>],
): void {
  const usage = `the call is ${caller}(deps, init)`
  if (!isObject(init)) throw new TypeError(`${complaintOf('init', init, 'object')}: ${usage}`)
  checkFields('deps', deps, depsShape)
  if (Object.keys(init).length === 0) {
    const misplaced = Object.keys(deps as object).find(
      (name) => Object.hasOwn(initShape, name) && !Object.hasOwn(depsShape, name),
    )
    if (misplaced) warnOnce('MYCELIUM_UNKNOWN_OPTION', `${misplaced} belongs in init: ${usage}`)
  }
  checkReleasedOptions(caller, init, initShape)
}

/** The code of a warning about an option, or about any other mistake that does no harm. */
export type WarningCode = 'MYCELIUM_UNKNOWN_OPTION' | 'MYCELIUM_MISUSE'

/** Emits a process warning, unless its message is among the recent ones. */
export function warnOnce(code: WarningCode, message: string): void {
  if (warned.has(message)) return
  if (warned.size === WARNINGS_MAX) warned.clear()
  warned.add(message)
  process.emitWarning(message, { code })
}

function inspectOptions(
  caller: string,
  options: unknown,
  shape: object,
  onDoubt: (code: WarningCode, message: string) => void,
): void {
  const given = options ?? {}
  if (!isObject(given)) {
    onDoubt('MYCELIUM_MISUSE', complaintOf(`options of ${caller}`, given, 'object'))
    return inspectOptions(caller, {}, shape, onDoubt)
  }
  if ('throwIfAborted' in given) {
    onDoubt('MYCELIUM_MISUSE', `options of ${caller} must be { signal }, got the signal itself`)
  }
  for (const name of Object.keys(given)) {
    if (Object.hasOwn(shape, name) || given[name] === undefined) continue
    const known = Object.keys(shape).join(', ')
    onDoubt('MYCELIUM_UNKNOWN_OPTION', `${name} is not an option of ${caller}, which has ${known}`)
  }
  for (const [name, type] of Object.entries(shape as Record<string, ArgumentType>)) {
    const value = given[name]
    if (isOfType(value, type)) continue
    const isNumeric = typeof value === 'string' && value !== '' && !Number.isNaN(Number(value))
    const isCoerced = type.includes('boolean') || (type.includes('number') && isNumeric)
    if (!isCoerced) throw new TypeError(complaintOf(name, value, type))
    onDoubt('MYCELIUM_MISUSE', complaintOf(name, value, type))
  }
}

function isOfType(value: unknown, type: ArgumentType): boolean {
  if (typeof type !== 'string') return hasMethods(value, type)
  if ((value === undefined || value === null) && type.endsWith('?')) return true
  // A single kind is the usual case, and some callers are on the path of every message.
  if (type in KINDS) return KINDS[type as Kind][1](value)
  return kindsOf(type).some(([, test]) => test(value))
}

function kindsOf(type: string): (typeof KINDS)[Kind][] {
  return type
    .replace('?', '')
    .split('|')
    .map((kind) => KINDS[kind as Kind])
}

function complaintOf(name: string, value: unknown, type: ArgumentType): string {
  const expected =
    typeof type === 'string'
      ? kindsOf(type)
          .map(([words]) => words)
          .join(' or ')
      : `an object with ${type.map((method) => `${method}()`).join(', ')}`
  const isSecret = SECRET.test(name) || type.includes('bytes')
  return `${name} must be ${expected}, got ${describe(value, isSecret)}`
}

function describe(value: unknown, isSecret: boolean): string {
  if (value === undefined || value === null) return String(value)
  if (typeof value === 'function') return 'a function'
  if (Array.isArray(value)) {
    const kinds = new Set(value.map((item) => typeof item))
    return kinds.size === 0 ? 'an empty array' : `an array of type ${[...kinds].join(' and ')}`
  }
  if (typeof value === 'object') {
    const tag = tagOf(value)
    if (tag === 'Promise') return 'a Promise (is an await missing?)'
    return tag === 'Object' ? 'an object' : `an instance of ${tag}`
  }
  if (isSecret || typeof value === 'symbol') return `a ${typeof value}`
  if (typeof value === 'string') return JSON.stringify(value.slice(0, SHOWN_MAX))
  return `${value as number}${typeof value === 'bigint' ? 'n' : ''}`
}

/** Returns the built-in class of a value. Unlike `instanceof`, this works across realms. */
function tagOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice('[object '.length, -1)
}

function isObject(value: unknown): value is Record<string, unknown> {
  if (typeof value !== 'object' || value === null) return false
  return !Array.isArray(value) && !ArrayBuffer.isView(value) && !(value instanceof Promise)
}

function hasMethods(value: unknown, methods: readonly PropertyKey[]): boolean {
  if (Object(value) !== value) return false
  return methods.every(
    (name) => typeof (value as Record<PropertyKey, unknown>)[name] === 'function',
  )
}
