import type * as z from 'zod'
import { examine } from '../commands/complaint.ts'
import { UsageError } from '../errors.ts'

/**
 * Validates a command-line argument and returns it.
 *
 * @throws {UsageError} if `text` does not match `schema`; the message quotes the text
 */
export function checkArgument(text: string, schema: z.ZodType<string>): string {
  const { complaint } = examine(schema, text)
  if (complaint === undefined) return text
  throw new UsageError(`${JSON.stringify(text)} ${complaint}`)
}
