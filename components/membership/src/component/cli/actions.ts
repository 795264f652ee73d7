/** What the commands of membership do. It is loaded only when one of them runs. */
import { readFile } from 'node:fs/promises'
import {
  EXIT_CONFLICT,
  EXIT_OK,
  type NodeCommands,
  type NodeTypeName,
  type ResultOf,
  UsageError,
} from '@mycelium/component'
import {
  acceptLosses,
  type CommandContext,
  isAsked,
  localNodeOf,
  type NodeOptions,
  pathsOf,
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
import { runCommand } from './run-command.ts'

interface InitOptions extends NodeOptions {
  readonly name: string
  readonly type: NodeTypeName
  readonly authorityThreshold: number
}

interface JoinOptions extends NodeOptions {
  readonly tokenFile?: string
  readonly at?: string
  readonly systemd?: boolean
  readonly openPorts?: boolean
  readonly yes?: boolean
}

interface RevokeOptions extends NodeOptions {
  readonly reason: 'left' | 'removed' | 'compromised'
  readonly yes?: boolean
}

interface BackupOptions extends NodeOptions {
  readonly passphraseFile?: string
}

/** A longer argument of `join` is taken for a token. A code with spaces has half as many. */
const TYPED_CODE_CHARS_MAX = 32

interface ForceOptions extends NodeOptions {
  readonly force?: boolean
}

interface RotateOptions extends ForceOptions {
  readonly what: 'certificate' | 'node-key' | 'network-key' | 'isolation-key'
}

interface CodeOptions extends NodeOptions {
  readonly type: NodeTypeName
  readonly role: string[]
}

interface CreateOptions extends CodeOptions {
  readonly ttl: number
  readonly address: string[]
}

export async function join(
  options: JoinOptions,
  context: CommandContext,
  args: readonly string[],
): Promise<number> {
  const code = args.join(' ')
  if (code.length > TYPED_CODE_CHARS_MAX || code.includes('myc1_')) {
    throw new UsageError(
      'a token must not be an argument, because other users of this machine can read it: use ' +
        '--token-file FILE, or --token-file - for standard input',
    )
  }
  const { joinAndStart, joinOnly } = await import('@mycelium/setup')
  const init = { ...options, paths: pathsOf(options) }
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

export async function revoke(
  options: RevokeOptions,
  context: CommandContext,
  args: readonly string[],
): Promise<number> {
  const { members } = await runCommand('nodes', {}, options, context)
  const node = resolveNodeName(args[0] ?? '', namesOfNodes(members))
  const input = { node, reason: options.reason }
  // Nothing is gained by keeping a compromised node, so it is revoked at once.
  const asks = isAsked(options, context) && options.reason !== 'compromised'
  const init = { ...options, limitMs: asks ? LOSSES_MS.asked : LOSSES_MS.unasked }
  const member = members.find((one) => one.node === node)
  // What an unreachable node held is lost already.
  const planned =
    member && member.state !== 'away' ? describeLossesWithout(member, init, context) : []
  if (asks && !(await acceptLosses((await planned) ?? [LOSSES_UNKNOWN], options, context)))
    return EXIT_CONFLICT
  const losses = await runCommand('revoke', input, options, context)
  if (!asks) await acceptLosses((await planned) ?? [], { yes: true }, context)
  // An unknown node is not an error: this node may never have met it.
  const wasKnown = member !== undefined
  const lockedOut = options.reason === 'compromised' ? await findLockedOut(options, context) : []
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
    ...renderLosses(losses, context),
    ...renderSecrets(losses.secrets ?? []).map((line) => context.typed(line)),
    ...(options.reason === 'compromised' ? [UNSEALED_VALUES] : []),
  ])
  return EXIT_OK
}

/** The revocation is done by now, so a failure must not fail it. The verdict names them too. */
async function findLockedOut(options: NodeOptions, context: CommandContext): Promise<string[]> {
  const { members = [] } = (await runCommand('nodes', {}, options, context).catch(() => {})) ?? {}
  return members.filter(({ isLockedOut }) => isLockedOut).map(({ node }) => node)
}

export async function rejoin(
  options: NodeOptions & Pick<JoinOptions, 'tokenFile'>,
  context: CommandContext,
): Promise<number> {
  const source = { flag: '--token-file', variable: 'MYCELIUM_TOKEN_FILE' }
  const token = await readToken({ what: 'token', ...source, file: options.tokenFile }, context)
  const identity = await runCommand('rejoin', { token: token.reveal() }, options, context)
  context.result('mycelium.identity/1', identity, () => [
    `this node is a member of ${identity.networkName ?? ''} again, as a ` +
      `${nodeTypeLabel(identity.nodeType)} node with the same id and data`,
  ])
  return EXIT_OK
}

export async function show(options: NodeOptions, context: CommandContext): Promise<number> {
  return printIdentity(await runCommand('identity.show', {}, options, context), context)
}

export async function rotate(options: RotateOptions, context: CommandContext): Promise<number> {
  const { what, force } = options
  return printIdentity(
    await runCommand('identity.rotate', { what, force }, options, context),
    context,
  )
}

export async function backup(
  options: BackupOptions,
  context: CommandContext,
  [file = '']: readonly string[],
): Promise<number> {
  const write = (passphrase: string): Promise<void> =>
    writeNewFile(file, async () => {
      const result = await runCommand('identity.backup', { passphrase }, options, context)
      return Buffer.from(result.backup, 'base64')
    })
  await withPassphrase(passphraseOf(options), write, context)
  context.result('mycelium.identity.backup/1', { file }, () => [`${file} is written`])
  return EXIT_OK
}

export async function restore(
  options: BackupOptions,
  context: CommandContext,
  [file = '']: readonly string[],
): Promise<number> {
  const packed = await readFile(file, 'base64').catch((cause: unknown) => {
    throw new UsageError(`the backup cannot be read: ${(cause as Error).message}`, { cause })
  })
  const unpack = (passphrase: string): Promise<Identity> =>
    runCommand('identity.restore', { passphrase, backup: packed }, options, context)
  return printIdentity(await withPassphrase(passphraseOf(options), unpack, context), context)
}

export async function createCode(options: CodeOptions, context: CommandContext): Promise<number> {
  const input = { nodeType: options.type, roles: options.role }
  const result = await runCommand('code.create', input, options, context)
  context.result('mycelium.code.create/1', result, () => [result.code])
  if (result.isDiscoverable) {
    context.hint(`On the new machine, within an hour: sudo mycelium join ${result.code}`)
  } else {
    context.note('This node listens only on loopback, so join needs --at with its address.')
  }
  return EXIT_OK
}

/** Creates a token and prints nothing else on standard output, so that it can be redirected. */
export async function createToken(
  options: CreateOptions,
  context: CommandContext,
): Promise<number> {
  const { ttl: ttlSeconds, type: nodeType, role: roles, address: addresses } = options
  const { checkAddress } = await import('../../addresses.ts')
  for (const address of addresses) checkAddress(address, '--address')
  const input = { ttlSeconds, nodeType, roles, addresses }
  const result = await runCommand('token.create', input, options, context)
  context.result('mycelium.token.create/1', result, () => [result.token])
  return EXIT_OK
}

function passphraseOf({ passphraseFile: file }: BackupOptions): SecretInit {
  return {
    what: 'passphrase',
    flag: '--passphrase-file',
    file,
    variable: 'MYCELIUM_PASSPHRASE_FILE',
  }
}

export async function init(options: InitOptions, context: CommandContext): Promise<number> {
  const { name, type: nodeType, authorityThreshold } = options
  if (authorityThreshold > 1) {
    throw new UsageError(
      `--authority-threshold ${authorityThreshold} needs that many founders, but init has one: ` +
        'no other node could ever join',
    )
  }
  await warnOfIgnored(options, context)
  const input = { name, nodeType, authorityThreshold }
  return printIdentity(await runCommand('init', input, options, context), context)
}

async function joinByCode(
  code: string,
  options: JoinOptions,
  context: CommandContext,
): Promise<Identity> {
  if (options.tokenFile !== undefined) throw new UsageError('give a code or --token-file, not both')
  await warnOfIgnored(options, context)
  const { tokenForCode } = await import('../../redeem-code.ts')
  return await runCommand(
    'join',
    { token: await tokenForCode(code, options, context) },
    options,
    context,
  )
}

async function joinByToken(options: JoinOptions, context: CommandContext): Promise<number> {
  if (options.at !== undefined) throw new UsageError('--at is for a join code, and none is given')
  if (options.systemd === true) {
    throw new UsageError('--systemd is for a join code: after a token, run mycelium up --systemd')
  }
  await warnOfIgnored(options, context)
  const isGiven = (options.tokenFile ?? process.env['MYCELIUM_TOKEN_FILE']) !== undefined
  if (!isGiven && process.stdin.isTTY && context.isForPeople) {
    context.note('Paste a long token. With a short code, press Ctrl-C and run: mycelium join CODE')
  }
  const token = await readToken(
    {
      what: 'token',
      flag: '--token-file',
      file: options.tokenFile,
      variable: 'MYCELIUM_TOKEN_FILE',
    },
    context,
  )
  return printIdentity(
    await runCommand('join', { token: token.reveal() }, options, context),
    context,
  )
}

export async function leave(options: ForceOptions, context: CommandContext): Promise<number> {
  const losses = await runCommand('leave', { force: options.force }, options, context)
  context.result('mycelium.leave/1', losses, () => [
    'this node is no longer a member',
    ...renderLosses(losses, context),
  ])
  return EXIT_OK
}

function renderLosses(
  { lost = [], isLossUnknown }: ResultOf<NodeCommands['revoke']>,
  context: CommandContext,
): readonly string[] {
  const lines = lost.map((what) => `It may have been the only node with ${what}.`)
  if (isLossUnknown) lines.push('Could not determine whether data was lost with that node.')
  if (lines.length === 0) return []
  return [...lines, context.typed('To see what is left, run mycelium status on a member.')]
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

function printIdentity(identity: Identity, context: CommandContext): number {
  context.result('mycelium.identity/1', identity, () =>
    renderIdentity(identity).map((line) => context.typed(line)),
  )
  return EXIT_OK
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

async function warnOfIgnored(options: NodeOptions, context: CommandContext): Promise<void> {
  const node = await localNodeOf(context)
  for (const line of await node.ignoredConfig(pathsOf(options))) context.note(`warning: ${line}`)
}
