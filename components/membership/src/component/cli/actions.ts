/** What the commands of membership do. It is loaded only when one of them runs. */
import { readFile } from 'node:fs/promises'
import {
  clientOf,
  EXIT_CONFLICT,
  EXIT_OK,
  NODE_COMMANDS,
  type NodeCommands,
  type NodeTypeName,
  type ResultOf,
  UsageError,
} from '@mycelium/component'
import {
  acceptLosses,
  type ActionContext,
  type CommandAction,
  isAsked,
  localNodeOf,
  type PlainInput,
  type PlainLines,
  readToken,
  type SecretInit,
  withPassphrase,
  writeNewFile,
} from '@mycelium/component/cli'
import {
  type KnownSecret,
  namesOfNodes,
  resolveNodeName,
  summarizeSecrets,
} from '@mycelium/component/core'
import { nodeTypeLabel } from './node-type-option.ts'
import { describeLossesWithout } from './planned-losses.ts'

interface InitOptions {
  readonly name: string
  readonly type: NodeTypeName
  readonly authorityThreshold: number
}

interface JoinOptions {
  readonly tokenFile?: string
  readonly at?: string
  readonly systemd?: boolean
  readonly openPorts?: boolean
  readonly yes?: boolean
}

interface RevokeOptions {
  readonly reason: 'left' | 'removed' | 'compromised'
  readonly yes?: boolean
}

interface BackupOptions {
  readonly passphraseFile?: string
}

const call = clientOf(NODE_COMMANDS)

/** A longer argument of `join` is taken for a token. A code with spaces has half as many. */
const TYPED_CODE_CHARS_MAX = 32

interface CodeOptions {
  readonly type: NodeTypeName
  readonly role: string[]
}

export interface TokenOptions extends CodeOptions {
  readonly ttl: number
  readonly address: string[]
}

export const join: CommandAction<JoinOptions> = async (options, context, args) => {
  const code = args.join(' ')
  if (code.length > TYPED_CODE_CHARS_MAX || code.includes('myc1_')) {
    throw new UsageError(
      'a token must not be an argument, because other users of this machine can read it: use ' +
        '--token-file FILE, or --token-file - for standard input',
    )
  }
  const { joinAndStart, joinOnly } = await import('@mycelium/setup')
  const init = { ...options, paths: context.paths }
  if (args.length === 0) return await joinOnly(init, () => joinByToken(options, context), context)
  const redeem = async (): Promise<void> => {
    const identity = await joinByCode(code, options, context)
    const { nodeType, networkName = '' } = identity
    context.result('mycelium.identity/1', identity, () => [
      `This machine is now a ${nodeTypeLabel(nodeType)} node of ${networkName}.`,
    ])
  }
  return await joinAndStart(init, redeem, context)
}

/** No finding names these, because nothing tells whether they are secret. */
const UNSEALED_VALUES =
  'It could read all kv values, and the user data of VMs that an older release has created. ' +
  'Change any password or key in them.'

/** How long the list of losses may take: before a question, and beside the revocation. */
const LOSSES_MS = { asked: 8_000, unasked: 2_000 } as const
const LOSSES_UNKNOWN = 'the network cannot tell now whether guests or the majority need that node'

export const revoke: CommandAction<RevokeOptions> = async (options, context, [given = '']) => {
  const { members } = await call('nodes', {}, context)
  const node = resolveNodeName(given, namesOfNodes(members))
  const input = { node, reason: options.reason }
  // Nothing is gained by keeping a compromised node, so it is revoked at once.
  const asks = isAsked(options, context) && options.reason !== 'compromised'
  const limitMs = asks ? LOSSES_MS.asked : LOSSES_MS.unasked
  const member = members.find((one) => one.node === node)
  // What an unreachable node held is lost already.
  const planned =
    member && member.state !== 'away' ? describeLossesWithout(member, limitMs, context) : []
  if (asks && !(await acceptLosses((await planned) ?? [LOSSES_UNKNOWN], options, context)))
    return EXIT_CONFLICT
  const losses = await call('revoke', input, context)
  if (!asks) await acceptLosses((await planned) ?? [], { yes: true }, context)
  // An unknown node is not an error: this node may never have met it.
  const wasKnown = member !== undefined
  const lockedOut = options.reason === 'compromised' ? await findLockedOut(context) : []
  const result = { ...input, wasKnown, ...losses, ...(lockedOut.length > 0 && { lockedOut }) }
  context.result('mycelium.revoke/1', result, () => [
    wasKnown
      ? `${node} is no longer a member`
      : `${node} is revoked, but this node did not know that member: check the id`,
    ...lockedOut.map(
      (one) =>
        `${one} is locked out, because a compromised node has signed its certificate. ` +
        'Let it rejoin if it is yours, and otherwise revoke it as compromised too.',
    ),
    ...renderLosses(losses, context.typed),
    ...renderSecrets(losses.secrets ?? []).map((line) => context.typed(line)),
    ...(options.reason === 'compromised' ? [UNSEALED_VALUES] : []),
  ])
}

/** The revocation is done by now, so a failure must not fail it. The verdict names them too. */
async function findLockedOut(context: ActionContext): Promise<string[]> {
  const { members = [] } = (await call('nodes', {}, context).catch(() => {})) ?? {}
  return members.filter(({ isLockedOut }) => isLockedOut).map(({ node }) => node)
}

/** Reads the input of `rejoin` and `join`. */
export async function readJoinToken(
  { tokenFile: file }: Pick<JoinOptions, 'tokenFile'>,
  context: ActionContext,
): Promise<{ token: string }> {
  const source = { what: 'token', flag: '--token-file', file, variable: 'MYCELIUM_TOKEN_FILE' }
  return { token: (await readToken(source, context)).reveal() }
}

export const backup: CommandAction<BackupOptions> = async (options, context, [file = '']) => {
  const write = (passphrase: string): Promise<void> =>
    writeNewFile(file, async () => {
      const result = await call('identity.backup', { passphrase }, context)
      return Buffer.from(result.backup, 'base64')
    })
  await withPassphrase(passphraseOf(options), write, context)
  context.result('mycelium.identity.backup/1', { file }, () => [`${file} is written`])
}

export const restore: CommandAction<BackupOptions> = async (options, context, [file = '']) => {
  const packed = await readFile(file, 'base64').catch((cause: unknown) => {
    throw new UsageError(`the backup cannot be read: ${(cause as Error).message}`, { cause })
  })
  const unpack = (passphrase: string): Promise<Identity> =>
    call('identity.restore', { passphrase, backup: packed }, context)
  return printIdentity(await withPassphrase(passphraseOf(options), unpack, context), context)
}

export const createCode: CommandAction<CodeOptions> = async (options, context) => {
  const input = { nodeType: options.type, roles: options.role }
  const result = await call('code.create', input, context)
  context.result('mycelium.code.create/1', result, () => [result.code])
  if (result.isDiscoverable) {
    context.hint(`On the new machine, within an hour: sudo mycelium join ${result.code}`)
  } else {
    context.note('This node listens only on loopback, so join needs --at with its address.')
  }
}

export const checkTokenOptions: PlainInput<NodeCommands['token.create'], TokenOptions> = async (
  options,
) => {
  const { ttl: ttlSeconds, type: nodeType, role: roles, address: addresses } = options
  const { checkAddress } = await import('../../addresses.ts')
  for (const address of addresses) checkAddress(address, '--address')
  return { ttlSeconds, nodeType, roles, addresses }
}

function passphraseOf({ passphraseFile: file }: BackupOptions): SecretInit {
  return {
    what: 'passphrase',
    flag: '--passphrase-file',
    file,
    variable: 'MYCELIUM_PASSPHRASE_FILE',
  }
}

export const init: CommandAction<InitOptions> = async (options, context) => {
  const { name, type: nodeType, authorityThreshold } = options
  if (authorityThreshold > 1) {
    throw new UsageError(
      `--authority-threshold ${authorityThreshold} needs that many founders, but init has one: ` +
        'no other node could ever join',
    )
  }
  await warnOfIgnored(context)
  const input = { name, nodeType, authorityThreshold }
  return printIdentity(await call('init', input, context), context)
}

async function joinByCode(
  code: string,
  options: JoinOptions,
  context: ActionContext,
): Promise<Identity> {
  if (options.tokenFile !== undefined) throw new UsageError('give a code or --token-file, not both')
  await warnOfIgnored(context)
  const { tokenForCode } = await import('../../redeem-code.ts')
  return await call('join', { token: await tokenForCode(code, options.at, context) }, context)
}

async function joinByToken(options: JoinOptions, context: ActionContext): Promise<number> {
  if (options.at !== undefined) throw new UsageError('--at is for a join code, and none is given')
  if (options.systemd === true) {
    throw new UsageError('--systemd is for a join code: after a token, run mycelium up --systemd')
  }
  await warnOfIgnored(context)
  const isGiven = (options.tokenFile ?? process.env['MYCELIUM_TOKEN_FILE']) !== undefined
  if (!isGiven && process.stdin.isTTY && context.isForPeople) {
    context.note('Paste a long token. With a short code, press Ctrl-C and run: mycelium join CODE')
  }
  return printIdentity(await call('join', await readJoinToken(options, context), context), context)
}

export const leaveLines: PlainLines<NodeCommands['leave']> = (losses, typed) => [
  'this node is no longer a member',
  ...renderLosses(losses, typed),
]

function renderLosses(
  { lost = [], isLossUnknown }: ResultOf<NodeCommands['revoke']>,
  typed: ActionContext['typed'],
): readonly string[] {
  const lines = lost.map((what) => `It may have been the only node with ${what}.`)
  if (isLossUnknown) lines.push('Could not determine whether data was lost with that node.')
  if (lines.length === 0) return []
  return [...lines, typed('To see what is left, run mycelium status on a member.')]
}

function renderSecrets(secrets: readonly KnownSecret[]): readonly string[] {
  if (secrets.length === 0) return []
  return [
    'That machine knows secrets that are still in use:',
    ...summarizeSecrets(secrets).flatMap(({ what, fix }) => [`  ${what}`, `    -> ${fix}`]),
    'If nobody can have read its disk, keep them: mycelium secrets accept --all',
  ]
}

type Identity = ResultOf<NodeCommands['identity.rotate']>

function printIdentity(identity: Identity, context: ActionContext): number {
  context.result('mycelium.identity/1', identity, () => identityLines(identity, context.typed))
  return EXIT_OK
}

export function identityLines(identity: Identity, typed: ActionContext['typed']): string[] {
  return renderIdentity(identity).map((line) => typed(line))
}

function renderIdentity(identity: Identity): readonly string[] {
  const { node, network, networkName, nodeType, roles = [], certificateUntil } = identity
  if (network === undefined)
    return [`node     ${node}`, 'network  none; run mycelium init --name NAME or mycelium join']
  const until =
    certificateUntil === undefined ? '' : new Date(certificateUntil * 1_000).toISOString()
  return [
    `node     ${node}${identity.isAuthority ? ', an authority' : ''}`,
    ...(identity.name === undefined ? [] : [`name     ${identity.name}`]),
    `network  ${networkName ?? ''} (${network})`,
    `type     ${nodeTypeLabel(nodeType)}${roles.length > 0 ? `, ${roles.join(', ')}` : ''}`,
    `expires  ${until} (the certificate is renewed automatically)`,
    ...(identity.nextNode === undefined
      ? []
      : [`next     ${identity.nextNode}, the node's id after its next restart`]),
  ]
}

async function warnOfIgnored(context: ActionContext): Promise<void> {
  const node = await localNodeOf(context)
  for (const line of await node.ignoredConfig(context.paths)) context.note(`warning: ${line}`)
}
