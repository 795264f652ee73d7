import * as z from 'zod'

/** By key. Each schema has a default, whose type says how a text is read as a value. */
export type SettingsShape = Readonly<Record<string, z.ZodType>>

export type ConfigOf<Shape extends SettingsShape> = {
  readonly [Key in keyof Shape]: z.output<Shape[Key]>
}

export interface Configured<Shape extends SettingsShape = SettingsShape> {
  readonly config: ConfigOf<Shape>
  /** Of each key who set it last: a file's path, a variable, a flag, or `default`. */
  readonly sources: { readonly [Key in keyof Shape]: string }
}

/** The keys of a component in `config.yaml`, and its variables: `MYCELIUM_A_KEY` for `aKey`. */
export interface Settings<Shape extends SettingsShape = SettingsShape> {
  readonly shape: Shape
  /** Options of `up` that set a key, as `['--gateway <address>', 'what it is']`. */
  readonly flags?: { readonly [Key in keyof Shape]?: readonly [flag: string, help: string] }
  /** What parts a list that is given as one text. @default commas, semicolons, white space */
  readonly separators?: { readonly [Key in keyof Shape]?: RegExp }
  /** @throws {UsageError} values do not go together */
  check?(configured: Configured<Shape>): void
  /** Files that these values name: the sandbox of a unit must not hide them. */
  pathsIn?(config: ConfigOf<Shape>): readonly string[]
}

export function wholeNumber(min: number, max: number): z.ZodInt {
  const message = `must be a whole number from ${min} to ${max}`
  return z.int(message).min(min, message).max(max, message)
}

export function textList(text: z.ZodString, countMax: number): z.ZodArray<z.ZodString> {
  return z.array(text, 'must be a list of texts').max(countMax, `must be at most ${countMax}`)
}

export const yesOrNo: z.ZodBoolean = z.boolean('must be true or false')
