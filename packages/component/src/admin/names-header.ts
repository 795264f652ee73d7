import type { IncomingMessage } from 'node:http'
import { NAMES_HEADER, NAMES_IN_HEADER_MAX } from '../client/learned-names.ts'
import { FORMER, type NodeNames } from '../core/node-names.ts'

/** Returns the response header with the names of the nodes, if the request asks for it. */
export function namesHeaderFor(
  { headers }: IncomingMessage,
  node: { names?(): NodeNames; shownNames?(): NodeNames },
): Readonly<Record<string, string>> {
  const names = NAMES_HEADER in headers && (node.shownNames?.() ?? node.names?.())
  if (!names) return {}
  const entries = [...names].slice(0, NAMES_IN_HEADER_MAX).map((entry) => entry.join('='))
  return { [NAMES_HEADER]: entries.join(',').replaceAll(`=${FORMER}`, '~') }
}
