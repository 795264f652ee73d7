import { messageOf } from '@mycelium/interface/errors'
import { Document, parseAllDocuments, visit } from 'yaml'
import { inOneLine } from './core/escape.ts'
import { decodeText } from './core/typed-text.ts'
import { UsageError } from './errors.ts'

/** The maximum size of a YAML file. A typical configuration has a few hundred bytes. */
export const FILE_BYTES_MAX = 262_144

/**
 * Parses a file with a single YAML document. Aliases are rejected, because a few bytes of them can
 * expand to gigabytes.
 *
 * @throws {UsageError} if it is too long or not YAML; the message starts with the path
 */
export function parseYaml(path: string, text: string): unknown {
  if (Buffer.byteLength(text) > FILE_BYTES_MAX) {
    throw new UsageError(`${path}: is longer than ${FILE_BYTES_MAX} bytes`)
  }
  try {
    const values = parseAllDocuments(unpasted(text), { logLevel: 'error' }).map(
      (document): unknown => {
        const [error] = document.errors
        if (error !== undefined) throw error
        return document.toJS({ maxAliasCount: 0 })
      },
    )
    // A trailing `---` starts an empty document.
    const [value = null, ...others] = values.filter((one) => one !== null)
    if (others.length > 0) throw new Error('has several documents, and only one is read')
    return value
  } catch (cause) {
    const [line = ''] = messageOf(cause).split('\n')
    throw new UsageError(`${path}: ${line.replace(/:$/, '')}`, { cause })
  }
}

/** Decodes and cleans a YAML file for another parser. Line numbers are preserved. */
export function decodeYaml(bytes: Uint8Array): string {
  return unpasted(decodeText(bytes))
}

/** Removes the non-breaking spaces and code fences that text copied from a web page may have. */
function unpasted(text: string): string {
  return text
    .replaceAll(/^[- \u00a0]+|:\u00a0+/gm, (gap) => gap.replaceAll('\u00a0', ' '))
    .replaceAll(/^```\w*$/gm, '')
}

/** Renders a value exactly, with no control character but the ends of lines. */
export function renderYaml(value: object): string {
  const escaped = (text: string): string => text.split('\n').map(inOneLine).join('\n')
  const document = new Document(value)
  visit(document, {
    Scalar: (_, scalar) => {
      // Only double quotes allow escapes.
      if (typeof scalar.value === 'string' && escaped(scalar.value) !== scalar.value)
        scalar.type = 'QUOTE_DOUBLE'
    },
  })
  return escaped(document.toString({ doubleQuotedAsJSON: true }))
}
