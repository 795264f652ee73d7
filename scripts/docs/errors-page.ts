/** Renders `docs/reference/errors.md` from the error classes and their doc comments. */
import type { Composition } from '../../packages/node/src/composition.ts'
import { exitCodeOf } from '../../packages/component/src/host/failures.ts'
import { documented } from './doc-comments.ts'
import { byText, code, linkTo, page, table, withPageLinks } from './markdown.ts'

export interface ErrorSources {
  /** The text of all files that declare error classes. */
  readonly classes: string
  /** The text of the file that declares the exit codes. */
  readonly constants: string
}

interface Kind {
  readonly code: string
  readonly name: string
  readonly comment: string
}

/** A class up to the code in its `kind`. The lines between them are indented. */
const ERROR_CLASS = /export class (\w+) .*(?:\n {2}.*)*?code: '(ERR_\w+)'/

/** The group of the errors that any command may report. It comes first. */
const NODE_GROUP = 'ERR_NODE'

/** The errors whose exit code depends on more than their code. Their comments say on what. */
const VARYING_EXIT_CODES: Readonly<Record<string, string>> = {
  ERR_ENDPOINTS_LISTEN: '3 or 4',
  ERR_FABRIC_LISTEN: '3 or 4',
  ERR_IDENTITY_JOIN: '1 or 3',
  ERR_NODE_ENDED: '1, or 129 to 143',
}

/** @throws if an error class has no doc comment */
export function errorsPage(composition: Composition, sources: ErrorSources): string {
  const exitCodeText = (errorCode: string): string =>
    VARYING_EXIT_CODES[errorCode] ??
    String(exitCodeOf(Object.assign(new Error(), { code: errorCode }), composition))
  const rowOf = (kind: Kind): string[] => [
    code(kind.code),
    exitCodeText(kind.code),
    withPageLinks(kind.comment),
    kind.name && code(kind.name),
  ]
  const kinds = kindsOf(sources).toSorted((one, other) => byText(one.code, other.code))
  const groups = [...Map.groupBy(kinds, (kind) => kind.code.split('_', 2).join('_'))].toSorted(
    ([one], [other]) => Number(other === NODE_GROUP) - Number(one === NODE_GROUP),
  )
  const systemCodes = composition.words
    .flatMap(({ exitCodes = {} }) => Object.keys(exitCodes))
    .filter((one) => !one.startsWith('ERR_'))
    .map((one) => `${code(one)} (${exitCodeText(one)})`)
  return page('the error classes', [
    '# Errors',
    'A failed command prints one line that says what went wrong, with which value, and what to ' +
      'do. `-o json` [adds the error code](command-line.md#output-for-programs), and `--verbose` ' +
      'shows where the error came from. Programs should match the code, never the message. An ' +
      'error inside the daemon reaches its client as a `RemoteError` with the same code.',
    '## Exit codes',
    table(['exit code', 'meaning'], exitCodeRows(sources)),
    'An error of the operating system keeps its code from errno(3). These have an exit code ' +
      `other than 1: ${systemCodes.join(', ')}.`,
    '## Error codes',
    'Any command may report the first group. The others come from the ' +
      '[libraries](libraries.md). Many of those reach only programs that use a library directly.',
    groups.map(([prefix]) => linkTo(prefix)).join(', '),
    ...groups.flatMap(([prefix, members]) => [
      `### ${prefix}`,
      table(['code', 'exit code', 'cause', 'class'], members.map(rowOf)),
    ]),
  ])
}

function kindsOf({ classes, constants }: ErrorSources): Kind[] {
  const kinds = [
    ...documented(classes, ERROR_CLASS),
    ...documented(constants, /export const ()CODE_OF_UNCODED = '(\w+)'/),
  ].map(({ comment, groups: [name = '', errorCode = ''] }) => ({ code: errorCode, name, comment }))
  for (const [, declared] of classes.matchAll(/^ {2}.*\bcode: '(ERR_\w+)'/gm)) {
    if (kinds.some((kind) => kind.code === declared)) continue
    throw new Error(`the class of ${declared} must be exported, and have a doc comment`)
  }
  return kinds
}

function exitCodeRows({ constants }: ErrorSources): string[][] {
  return [
    ...documented(constants, /export const EXIT_\w+ = (\d)\n/).map(({ comment, groups }) => [
      ...groups,
      comment,
    ]),
    [
      '129, 130, 143',
      'SIGHUP, SIGINT or SIGTERM ended the command. `up` exits with 0 after SIGINT and SIGTERM.',
    ],
    ['141', 'The output was closed.'],
  ]
}
