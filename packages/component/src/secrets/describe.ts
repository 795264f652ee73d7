import { renderTable } from '../cli/table.ts'
import { type KnownSecret, summarizeSecrets } from '../core/known-secrets.ts'

export function renderSecrets(secrets: readonly KnownSecret[]): readonly string[] {
  if (secrets.length === 0) return ['No revoked node knows a secret that is in use.']
  const rows = secrets.map(({ id, nodes }) => [id, nodes.join(', ')])
  return [
    ...renderTable(['SECRET', 'KNOWN TO'], rows),
    '',
    ...summarizeSecrets(secrets).flatMap(({ what, fix }) => [what, `  -> ${fix}`]),
    '',
    'To keep one as it is: mycelium secrets accept SECRET',
  ]
}
