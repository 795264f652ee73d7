/** What is wrong with a value that somebody gave, in our words and not in those of a library. */
import type * as z from 'zod'

/** Problems that are told of one value: the first ones usually cause the others. */
const PROBLEMS_MAX = 3

/** What a value must be, by the name that the schemas have for it. */
const KINDS: Readonly<Record<string, string>> = {
  string: 'text',
  number: 'a number',
  int: 'a whole number',
  boolean: 'true or false',
  array: 'a list',
  object: 'a mapping of names to values',
  record: 'a mapping of names to values',
}
const UNITS: Readonly<Record<string, string>> = { string: ' characters', array: ' entries' }

export type Examined<Value> =
  | { readonly data: Value; readonly complaint: undefined }
  | { readonly data: undefined; readonly complaint: string }

/**
 * The value as `schema` reads it, or what is wrong with it: one line without the value itself,
 * which may be a secret. What a schema says itself goes before the words of this file.
 */
export function examine<Schema extends z.ZodType>(
  schema: Schema,
  value: unknown,
): Examined<z.output<Schema>> {
  const { data, error } = schema.safeParse(value, { error: inWords })
  if (error === undefined) return { data: data as z.output<Schema>, complaint: undefined }
  return { data: undefined, complaint: lineOf(error.issues) }
}

function lineOf(issues: readonly z.core.$ZodIssue[]): string {
  const problems = issues.map(({ path, message }) => {
    // All entries of a list are alike: which one it is, people see.
    const isEntry = path.length === 1 && typeof path[0] === 'number'
    return path.length === 0 || isEntry ? message : `${path.join('.')}: ${message}`
  })
  return [...new Set(problems)].slice(0, PROBLEMS_MAX).join('; ')
}

function inWords(issue: z.core.$ZodRawIssue): string {
  switch (issue.code) {
    case 'invalid_type':
      if (issue.input === undefined) return 'is missing'
      return `must be ${KINDS[issue.expected] ?? issue.expected}`
    case 'too_big':
      return `must ${amount(issue.origin, 'at most', issue.maximum)}`
    case 'too_small':
      return `must ${amount(issue.origin, 'at least', issue.minimum)}`
    case 'invalid_value':
      return `must be ${issue.values.length > 1 ? 'one of ' : ''}${issue.values.join(', ')}`
    case 'unrecognized_keys':
      return `has what is unknown here: ${issue.keys.join(', ')}`
    case 'invalid_union':
      return lineOf(nearest(issue.errors))
    case 'not_multiple_of':
    case 'invalid_format':
    case 'invalid_key':
    case 'invalid_element':
    case 'custom':
      return 'is malformed'
  }
}

function amount(origin: string, bound: string, value: number | bigint): string {
  const unit = UNITS[origin]
  return unit === undefined ? `be ${bound} ${value}` : `have ${bound} ${value}${unit}`
}

/** What is wrong with the form that was most likely meant: the one with the fewest problems. */
function nearest(forms: readonly (readonly z.core.$ZodIssue[])[]): readonly z.core.$ZodIssue[] {
  const [first = []] = forms.toSorted((one, other) => one.length - other.length)
  return first
}
