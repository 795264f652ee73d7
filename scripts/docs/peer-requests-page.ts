/** Renders `docs/reference/peer-requests.md` from the declarations of the built-in components. */
import type { OwnedDeclaration } from '../../packages/node/test/peer-declarations.ts'
import { type Block, code, page, table } from './markdown.ts'

export function peerRequestsPage(declarations: readonly OwnedDeclaration[]): string {
  const tableOf = (callers: OwnedDeclaration['declaration']['spec']['callers']): Block =>
    table(
      ['the caller may', 'component', 'name on the wire'],
      declarations.flatMap(({ owner, declaration: { spec } }) =>
        [spec, ...(spec.exceptions ?? [])]
          .filter((rule) => rule.callers === callers)
          .map(({ summary }) => [summary, code(owner), code(spec.name)]),
      ),
    )
  return page('the declarations of the components', [
    '# Peer requests',
    'These tables list what members and full nodes may ask of a node, apart from the admission ' +
      'and renewal of certificates. A revoked node may ask nothing. ' +
      '[Security](../explanation/security.md) says what else each party can do.',
    '## Every member',
    tableOf('members'),
    '## Only full nodes',
    'The node that is asked refuses other callers, and audits that as `peer:NAME`.',
    tableOf('full-nodes'),
  ])
}
