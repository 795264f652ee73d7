/** Renders `docs/reference/findings.md` from the declared kinds and their doc comments. */
import type { FindingKind } from '../../packages/component/src/core/findings.ts'
import { documented } from './doc-comments.ts'
import { byText, code, page, table, withPageLinks } from './markdown.ts'

/** A file named `findings.ts`. It exports its kinds under a name that ends with `FINDINGS`. */
export interface FindingsFile {
  readonly source: string
  readonly exports: Readonly<Record<string, unknown>>
}

interface Declared extends FindingKind {
  readonly code: string
  readonly comment: string
  readonly isOfVerdict: boolean
}

const HEADER = ['code', 'severity', 'delay', 'shares the alert of', 'message', 'remedy', 'notes']

export function findingsPage(files: readonly FindingsFile[]): string {
  const kinds = files.flatMap(kindsOf).toSorted((one, other) => byText(one.code, other.code))
  const tableOf = (isListed: (kind: Declared) => boolean): string =>
    table(HEADER, kinds.filter(isListed).map(rowOf))
  return page('the files named `findings.ts`', [
    '# Findings',
    'These are the findings of the built-in components. [Monitoring](monitoring.md#findings) ' +
      'says where they show. A word in braces stands for a value. If the cause `{why}` has a ' +
      'remedy of its own, that replaces the one in the table. A finding with a delay shows only ' +
      'after it has lasted that long.',
    '## Faults of a machine',
    'These have the scope `machine`. All connected members show them, after the name of the node.',
    tableOf(({ scope }) => scope === 'machine'),
    '## Findings about the network',
    'These have the scope `network`. Each node finds them by itself.',
    tableOf(({ scope, isOfVerdict }) => scope === 'network' && !isOfVerdict),
    '## Findings of the verdict',
    '`overview`, the web page and alerts add these to the others. The `key` of a finding about a ' +
      'service is `KIND/NAME#CODE`.',
    tableOf(({ isOfVerdict }) => isOfVerdict),
  ])
}

function kindsOf({ source, exports }: FindingsFile): Declared[] {
  const comments = documented(source, / {2}'?([\w-]+)'?: \{/)
  return Object.entries(exports)
    .filter(([name]) => name.endsWith('FINDINGS'))
    .flatMap(([name, all]) =>
      // SAFETY: `defineFindings` has made each export of such a name.
      Object.entries(all as Record<string, { kind: FindingKind }>).map(([key, { kind }]) => ({
        ...kind,
        code: kind.code ?? key,
        comment: comments.find(({ groups }) => groups[0] === key)?.comment ?? '',
        isOfVerdict: name === 'VERDICT_FINDINGS',
      })),
    )
}

function rowOf(kind: Declared): string[] {
  return [
    code(kind.code),
    kind.severity,
    kind.delayMs ? `${kind.delayMs / 1_000} s` : '',
    (kind.dependsOn ?? []).map(code).join(', '),
    ...[kind.message, kind.fix].map((text) => [text].flat().join(' ')),
    withPageLinks(kind.comment),
  ]
}
