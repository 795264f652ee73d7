import { messageOf } from '@mycelium/interface/errors'
import { parseAllDocuments, stringify } from 'yaml'
import { decodeText } from './core/typed-text.ts'
import { UsageError } from './errors.ts'

/** Of one file: a configuration has some hundred bytes. */
export const FILE_BYTES_MAX = 262_144

/**
 * The one document of a file. Without aliases: a few bytes of them can stand for gigabytes.
 *
 * @throws {UsageError} it is too long or no YAML; begins with the path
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
    // A `---` at the end begins an empty one.
    const [value = null, ...others] = values.filter((one) => one !== null)
    if (others.length > 0) throw new Error('has several documents, and only one is read')
    return value
  } catch (cause) {
    const [line = ''] = messageOf(cause).split('\n')
    throw new UsageError(`${path}: ${line.replace(/:$/, '')}`, { cause })
  }
}

/** The text of a file as people save it, for another parser. Its lines keep their numbers. */
export function decodeYaml(bytes: Uint8Array): string {
  return unpasted(decodeText(bytes))
}

/** What is copied from a web page may have spaces that do not break, and a fence around it. */
function unpasted(text: string): string {
  return text
    .replaceAll(/^[- \u00a0]+|:\u00a0+/gm, (gap) => gap.replaceAll('\u00a0', ' '))
    .replaceAll(/^```\w*$/gm, '')
}

export function renderYaml(value: object): string {
  return stringify(value)
}
