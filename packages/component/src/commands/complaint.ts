/** Validates user input, and describes problems in plain words instead of zod's messages. */
import type * as z from 'zod'

/** The maximum number of problems reported for one value. The first usually cause the rest. */
const PROBLEMS_MAX = 3

/** Plain descriptions of zod's type names. */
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
 * Parses a value with `schema`, or describes its problems in one line. The line omits the value,
 * which may be a secret. A schema's own messages take precedence over those of this file.
 */
export function examine<Schema extends z.ZodType>(
  schema: Schema,
  value: unknown,
): Examined<z.output<Schema>> {
  const { data, error } = schema.safeParse(value, { error: describeIssue })
  if (error === undefined) return { data: data as z.output<Schema>, complaint: undefined }
  return { data: undefined, complaint: lineOf(error.issues) }
}

function lineOf(issues: readonly z.core.$ZodIssue[]): string {
  const problems = issues.map(({ path, message }) => {
    // Omit the index of a list entry, since users can see which entry is meant.
    const isEntry = path.length === 1 && typeof path[0] === 'number'
    return path.length === 0 || isEntry ? message : `${path.join('.')}: ${message}`
  })
  return [...new Set(problems)].slice(0, PROBLEMS_MAX).join('; ')
}

function describeIssue(issue: z.core.$ZodRawIssue): string {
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
      return `has unknown keys: ${issue.keys.join(', ')}`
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

/**
 * Returns the problems of the union variant that was most likely meant: the one with the fewest.
 */
function nearest(forms: readonly (readonly z.core.$ZodIssue[])[]): readonly z.core.$ZodIssue[] {
  const [first = []] = forms.toSorted((one, other) => one.length - other.length)
  return first
}
