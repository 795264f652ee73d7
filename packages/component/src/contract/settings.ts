import * as z from 'zod'

/** A schema for each setting. Each has a default, whose type decides how text is parsed. */
export type SettingsShape = Readonly<Record<string, z.ZodType>>

export type ConfigOf<Shape extends SettingsShape> = {
  readonly [Key in keyof Shape]: z.output<Shape[Key]>
}

export interface Configured<Shape extends SettingsShape = SettingsShape> {
  readonly config: ConfigOf<Shape>
  /** The source that last set each key: a file path, a variable, a flag or `default`. */
  readonly sources: { readonly [Key in keyof Shape]: string }
}

/**
 * Whether `mycelium config set` may set a key: for any machines (`network`), only for one at a time
 * (`node`), or not at all. `localBecause` completes the sentence "KEY stays local, because".
 */
export type Sharing = 'network' | 'node' | { readonly localBecause: string }

/** A component's keys in `config.yaml`. Each also has a variable: `MYCELIUM_A_KEY` for `aKey`. */
export interface Settings<Shape extends SettingsShape = SettingsShape> {
  readonly shape: Shape
  /**
   * Which keys the network may set; `network` stands for all. Never share a path, a secret, or
   * anything that chooses the code that a machine runs.
   * @default every key stays local
   */
  readonly sharing?: 'network' | { readonly [Key in keyof Shape]?: Sharing }
  /** The options of `up` that set a key, such as `['--gateway <address>', 'help text']`. */
  readonly flags?: { readonly [Key in keyof Shape]?: readonly [flag: string, help: string] }
  /**
   * What separates the entries of a list given as one string.
   * @default commas, semicolons, white space
   */
  readonly separators?: { readonly [Key in keyof Shape]?: RegExp }
  /**
   * Validates the settings as a whole.
   *
   * @throws {UsageError} if values conflict
   */
  check?(configured: Configured<Shape>): void
  /** Returns the files that these settings name, which a systemd unit's sandbox must not hide. */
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
