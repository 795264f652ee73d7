/** Finds the values that a project's services have now, in the model that was applied last. */
import type { ComposeModel } from './project-source.ts'
import { unescaped } from './variables.ts'

type Texts = Readonly<Record<string, string>>

/** A model, with the values of the variables that are left in it. */
export interface AppliedModel {
  readonly model: ComposeModel
  readonly environment: Texts
}

/** A string of a model with its key path. A list of strings counts as one. */
export interface ModelText {
  readonly path: readonly string[]
  readonly text: string
}

/** Matches an escaped `$` or a variable. */
const VARIABLE = /\$\$|\$\{(\w+)\}/g
/** Joins the items of a list. No variable can contain it. */
const ITEM_SEPARATOR = '\0'

/** Replaces the variables for which `valueOf` returns a value. */
export function replaceVariables(
  text: string,
  valueOf: (name: string) => string | undefined,
): string {
  return text.replaceAll(VARIABLE, (whole, name?: string) => (name && valueOf(name)) ?? whole)
}

/** Returns all strings of a model. A secret or config from a variable counts as that variable. */
export function textsOf(model: ComposeModel): ModelText[] {
  const walk = (value: unknown, path: readonly string[]): ModelText[] => {
    const [section, , part, key] = path
    if (typeof value === 'string') {
      const isVariableName = section !== 'services' && part === 'environment'
      return [{ path, text: isVariableName ? `\${${value}}` : value }]
    }
    // For null, Compose passes on the variable of the same name.
    if (value === null) return part === 'environment' ? [{ path, text: `\${${key}}` }] : []
    if (typeof value !== 'object') return []
    if (Array.isArray(value) && value.every((item) => typeof item === 'string'))
      return [{ path, text: value.join(ITEM_SEPARATOR) }]
    return Object.entries(value).flatMap(([name, inner]) => walk(inner, [...path, name]))
  }
  return walk(model, [])
}

/** Returns the strings of a model with variables resolved, as the containers see them. */
export function resolvedTextsOf({ model, environment }: AppliedModel): ModelText[] {
  const resolve = (_: string, name?: string): string =>
    name === undefined ? '$' : (environment[name] ?? '')
  return textsOf(model).map(({ path, text }) => ({
    path,
    text: text.replaceAll(VARIABLE, resolve),
  }))
}

/**
 * Returns the value of `name` for which `template` expands to `text`. Undefined if the texts differ
 * outside the variables, or if more than one value fits.
 */
export function valueIn(
  name: string,
  { template, text }: { readonly template: string; readonly text: string },
): string | undefined {
  const uses = [...template.matchAll(VARIABLE)].filter(({ 1: used }) => used !== undefined)
  const at = uses.findIndex(({ 1: used }) => used === name)
  const starts = [0, ...uses.map(({ 0: whole, index }) => index + whole.length)]
  const parts = starts.map((start, index) => unescaped(template.slice(start, uses[index]?.index)))
  const early = earliestSplit(parts, text)
  // The same search from the end finds the other extreme.
  const late = earliestSplit(parts.map(reversed).reverse(), reversed(text))?.map(reversed).reverse()
  const value = early?.[at]
  return value === late?.[at] && !value?.includes(ITEM_SEPARATOR) ? value : undefined
}

const reversed = (text: string): string => text.split('').reverse().join('')

/** Returns the substrings between `parts` in `text`, matching each part as early as possible. */
function earliestSplit(
  [first = '', ...parts]: readonly string[],
  text: string,
): string[] | undefined {
  if (!text.startsWith(first)) return undefined
  const values: string[] = []
  let start = first.length
  for (const [index, part] of parts.entries()) {
    const end = index === parts.length - 1 ? text.length - part.length : text.indexOf(part, start)
    if (end < start || !text.startsWith(part, end)) return undefined
    values.push(text.slice(start, end))
    start = end + part.length
  }
  return values
}
