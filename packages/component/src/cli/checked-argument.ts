import type * as z from 'zod'
import { examine } from '../complaint.ts'
import { UsageError } from '../errors.ts'

/** @throws {UsageError} `text` is not what `schema` describes; names the text */
export function checkArgument(text: string, schema: z.ZodType<string>): string {
  const { complaint } = examine(schema, text)
  if (complaint === undefined) return text
  throw new UsageError(`${JSON.stringify(text)} ${complaint}`)
}
