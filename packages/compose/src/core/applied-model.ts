/** Finds the values that a project's services have now, in the model that was applied last. */
import type { ComposeModel } from './project-source.ts'
import { unescaped } from './read/variables.ts'

type Texts = Readonly<Record<string, string>>

/** A model, with the values of the variables that are left in it. */
export interface AppliedModel {
  readonly model: ComposeModel
  readonly environment: Texts
}

/** A text of a model with its key path. A list counts as one text. */
export interface ModelText {
  readonly path: readonly string[]
  readonly text: string
}

/** An escaped `$`, or a variable. */
const VARIABLE = /\$\$|\$\{(\w+)\}/g
/** Joins the items of a list. No variable can contain it. */
const ITEM_SEPARATOR = '\0'

/** Replaces the variables for which `valueOf` has a text. */
export function replaceVariables(
  text: string,
  valueOf: (name: string) => string | undefined,
): string {
  return text.replaceAll(VARIABLE, (whole, name?: string) => (name && valueOf(name)) ?? whole)
}

/** All texts of a model. A secret or config that comes from a variable counts as that variable. */
export function textsOf(model: ComposeModel): ModelText[] {
  const walk = (value: unknown, path: readonly string[]): ModelText[] => {
    const [section, , part, key] = path
    if (typeof value === 'string') {
      const isVariableName = section !== 'services' && part === 'environment'
      return [{ path, text: isVariableName ? `\${${value}}` : value }]
    }
    // Compose passes the variable of the same name on.
    if (value === null) return part === 'environment' ? [{ path, text: `\${${key}}` }] : []
    if (typeof value !== 'object') return []
    if (Array.isArray(value) && value.every((item) => typeof item === 'string'))
      return [{ path, text: value.join(ITEM_SEPARATOR) }]
    return Object.entries(value).flatMap(([name, inner]) => walk(inner, [...path, name]))
  }
  return walk(model, [])
}

/** The texts as the containers get them. */
export function resolvedTextsOf({ model, environment }: AppliedModel): ModelText[] {
  const resolve = (_: string, name?: string): string =>
    name === undefined ? '$' : (environment[name] ?? '')
  return textsOf(model).map(({ path, text }) => ({
    path,
    text: text.replaceAll(VARIABLE, resolve),
  }))
}

/**
 * The value that `name` must have so that `template` gives `text`. Undefined if the texts differ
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

/** What stands between the `parts` in `text`, if each part is taken as early as possible. */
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
