/** The actions and the output of the consensus commands. */
import {
  clientOf,
  EXIT_NOT_READY,
  EXIT_OK,
  NODE_COMMANDS,
  nodeNameOrId,
  UsageError,
} from '@mycelium/component'
import {
  type ActionContext,
  type CommandAction,
  type CommandContext,
  readBounded,
  renderTable,
  writeNewFile,
} from '@mycelium/component/cli'
import { namesOfNodes, withNodeNames } from '@mycelium/component/core'
import { execute, type CommandInput, type CommandResult, type ProposalStatus } from './commands.ts'
import { ROTATED, shortOf } from './terms.ts'

type Namer = (what: string) => string

const dateOf = (unixMs: number): string => `${new Date(unixMs).toISOString().slice(0, 16)}Z`

function nodeIn(text = ''): string {
  if (nodeNameOrId.safeParse(text).success) return text
  throw new UsageError(`'${text}' is not a node name or id: mycelium nodes lists them`)
}

/**
 * Returns a function that writes the nodes in a proposal as `NAME (ID)`. Names are not decided by a
 * quorum, so whoever approves a proposal must see the id.
 */
async function namerOf(context: ActionContext): Promise<Namer> {
  if (!context.isForPeople) return (what) => what
  const { members } = await clientOf(NODE_COMMANDS)('nodes', {}, context)
  const both = [...namesOfNodes(members)].map(
    ([node, name]) => [node, `${name} (${node})`] as const,
  )
  return (what) => withNodeNames(what, new Map(both))
}

export const propose: CommandAction<{ light?: true }> = async (options, context, args, command) => {
  const change = changeIn(command.name(), args, !options.light)
  const named = await namerOf(context)
  const result = await execute('propose', { change }, context)
  context.result('mycelium.proposal/1', result, () => linesOf(result, named, context))
}

function changeIn(
  type: string,
  [first = '', value = '']: readonly string[],
  isFull: boolean,
): CommandInput<'propose'>['change'] {
  if (type === 'policy') return { type, name: first, value }
  if (type === 'upgrade') return { type, id: first }
  if (type === 'component') return { type, name: first, id: value }
  if (type === 'admit') return { type, node: nodeIn(first), isFull }
  if (type === 'exclude' || type === 'pardon') return { type, node: nodeIn(first) }
  const what = ROTATED.find((one) => one === first)
  if (what) return { type: 'rotate', what }
  throw new UsageError(`the key is ${ROTATED.join(' or ')}, not '${first}'`)
}

export const vote: CommandAction = async (_, context, [id = ''], command) => {
  const name = command.name() === 'approve' ? 'approve' : 'reject'
  const named = await namerOf(context)
  const result = await execute(name, { id }, context)
  context.result('mycelium.proposal/1', result, () => linesOf(result, named, context))
}

function linesOf(
  { proposal, status }: CommandResult<'propose'>,
  named: Namer,
  context: CommandContext,
): readonly string[] {
  const { id, what, state, approvedBy = [] } = proposal
  const next =
    approvedBy.length < status.quorum
      ? `on other full nodes: mycelium approve ${shortOf(id)}`
      : context.typed('it has enough approvals; see when it is decided: mycelium decisions list')
  return [
    `${named(what)}: ${stateOf(proposal, status.quorum)}`,
    status.message,
    ...(state === 'pending' ? [next] : []),
  ]
}

function stateOf(proposal: ProposalStatus, quorum: number): string {
  const { state, approvedBy = [], rejectedBy = [] } = proposal
  if (state === 'decided') return state
  if (state === 'rejected') return `rejected by ${rejectedBy.length}`
  const against = rejectedBy.length > 0 ? `, ${rejectedBy.length} against` : ''
  return `${Math.min(approvedBy.length, quorum)} of ${quorum} approvals${against}`
}

export const listDecisions: CommandAction<{ readonly last: number }> = async (options, context) => {
  const named = await namerOf(context)
  const result = await execute('decisions.list', { last: options.last }, context)
  const { status, message, policies, proposals } = result
  const rows = proposals.map((one) => [
    shortOf(one.id),
    dateOf(one.at),
    one.by,
    stateOf(one, status?.quorum ?? 0),
    named(one.what) + (one.objection ? ` (cannot be approved: ${one.objection})` : ''),
  ])
  const next = status?.waiting
    ? 'answer: mycelium approve ID, or mycelium reject ID'
    : 'change something: mycelium propose --help'
  context.result('mycelium.decisions/1', result, () => [
    ...(status ? [`log      ${status.log}`] : []),
    `decides  ${message}`,
    ...Object.entries(policies).map(([name, value]) => `policy   ${name} ${value}`),
    ...(rows.length > 0 ? ['', ...renderTable(['ID', 'WHEN', 'BY', 'STATE', 'WHAT'], rows)] : []),
    '',
    context.typed(next),
  ])
}

type RefoundOptions = { readonly without?: string[]; readonly yes?: true }

export const refound: CommandAction<RefoundOptions> = async (options, context) => {
  const without = (options.without ?? []).flatMap((list) => list.split(',')).map(nodeIn)
  if (!options.yes) {
    throw new UsageError(
      'if the missing nodes are only cut off, there will be two logs that decide differently. ' +
        'If they are lost for good, add --yes',
    )
  }
  const result = await execute('decisions.refound', { without }, context)
  const { status, founders } = result
  context.result('mycelium.decisions.refound/1', result, () =>
    status
      ? [`the new log ${status.log} continues from the last state`, status.message]
      : ['this node agrees. Within the hour, run the same command on the others of:', ...founders],
  )
  return status ? EXIT_OK : EXIT_NOT_READY
}

export const checkNode = ({ node }: { readonly node: string }) => ({ node: nodeIn(node) })

export function trustLines(result: CommandResult<'trust'>, typed: CommandContext['typed']) {
  const rows = result.events.map(({ at, height, points, cause, certificate }) => [
    dateOf(at),
    String(height),
    cause,
    String(points),
    certificate ? `${shortOf(certificate.id)}, signed by ${certificate.signers.length}` : '',
  ])
  const head = ['WHEN', 'HEIGHT', 'CAUSE', 'TRUST', 'CERTIFICATE']
  return [
    typed(`${result.node}: ${result.message}`),
    ...(rows.length > 0
      ? ['', ...renderTable(head, rows), '', '-o json has the certificates']
      : []),
  ]
}

export const exportEvidence: CommandAction = async (_, context, [id = '', file = '-']) => {
  const { log, text } = await execute('evidence.export', { id }, context)
  const schema = 'mycelium.evidence.export/1'
  if (file === '-') return context.result(schema, { log, text }, () => text.split('\n'))
  await writeNewFile(file, () => Promise.resolve(Buffer.from(`${text}\n`)))
  context.result(schema, { log, file }, () => [
    `the evidence is in ${file}, which holds no secret`,
    `on any machine: mycelium evidence check FILE --log ${log}`,
  ])
}

export const checkEvidence: CommandAction<{ log?: string }> = async ({ log }, context, args) => {
  const { EVIDENCE_FILE_BYTES_MAX: bytesMax, checkEvidenceFile } =
    await import('./evidence-file.ts')
  const bytes = await readBounded({ file: args[0] ?? '', what: 'evidence', bytesMax })
  const verdict = checkEvidenceFile(bytes, log)
  const caution = 'anybody can found a log: compare this id with that of mycelium decisions there'
  context.result('mycelium.evidence.check/1', verdict, () => [
    ...verdict.against.map((node) => `proven   ${node} ${verdict.what}`),
    `network  ${verdict.network}`,
    `log      ${verdict.log}`,
    ...(log === undefined ? [`         ${caution}`] : []),
  ])
}
