/**
 * The first start of a node, which `up` and `join` with a code share. All questions come before the
 * first change, so Ctrl-C at any of them leaves the machine as it was.
 */
import { setTimeout } from 'node:timers/promises'
import {
  clientOf,
  codeOf,
  EXIT_NOT_READY,
  EXIT_OK,
  NODE_COMMANDS,
  type NodeStatus,
  NotReadyError,
  type Paths,
  type SetupOffer,
  UsageError,
} from '@mycelium/component'
import {
  type CommandContext,
  type ConfigFlags,
  localNodeOf,
  prompt,
  serveUntilEnd,
} from '@mycelium/component/cli'
import { messageOf } from '@mycelium/interface/errors'
import { answerOf, creates, obstacleOf, type Situation } from './core/setup-plan.ts'
import { setupLines, undoLine, upLines } from './core/up-lines.ts'
import { offerPorts, portsOfNode } from './firewall.ts'
import { isAccepted } from './is-accepted.ts'
import { situationOf } from './situation.ts'
import { startService } from './start-service.ts'
import { examineMachine, unitState } from './systemd.ts'

const NETWORK_NAME_DEFAULT = 'garden'
/** How long a node gets to become ready. A slow machine needs many seconds to start one. */
const READY_MS_MAX = 120_000
const POLL_INTERVAL_MS = 250

const runCommand = clientOf(NODE_COMMANDS)

/** What the command line says about the first start. */
export interface SetupInit {
  readonly paths: Paths
  /** The answer to the offer of the systemd unit. */
  readonly systemd?: boolean | undefined
  /** The answer to the offer to open ports in the firewall. */
  readonly openPorts?: boolean | undefined
  /** If true, each question gets its default answer. */
  readonly yes?: boolean | undefined
  readonly flags?: ConfigFlags
}

export interface UpInit extends SetupInit {
  readonly create: boolean
  readonly name: string | undefined
  /** The offers of the components, each with the answer on the command line. */
  readonly offers: readonly (readonly [SetupOffer, boolean | undefined])[]
}

interface Start extends SetupInit {
  readonly origin: 'created' | 'joined' | 'member'
  readonly isService: boolean
  readonly accepted: readonly SetupOffer[]
}

/**
 * Runs `up` for a node without a network, or with an accepted offer. Resolves to the exit code once
 * the service runs or the node in the foreground has stopped, or to undefined if the node has no
 * network and may not create one.
 */
export async function setUp(init: UpInit, context: CommandContext): Promise<number | undefined> {
  const { paths } = init
  const situation = await situationOf(init, context)
  const isNew = creates(situation, init.create)
  if (!isNew && !situation.isMember) return undefined
  const mustAsk = isNew && !init.create && !init.yes
  if (mustAsk) {
    context.note(`This machine is in no network yet: ${paths.dataFolder} has no member.`)
    context.note('To add it to an existing one, press Ctrl-C and run: mycelium join CODE')
  }
  const name = init.name ?? (mustAsk ? await askName(context) : NETWORK_NAME_DEFAULT)
  const accepted: SetupOffer[] = []
  for (const [offer, flag] of init.offers) {
    if (await isAccepted(answerOf(flag, situation), offer.question, context)) accepted.push(offer)
  }
  const isService = await offerService(init, situation, context)
  await offerFirewall(init, situation, context)
  if (isNew) {
    await runCommand('init', { name }, { paths, signal: context.signal, offline: context.offline })
    await switchOnMdns(paths, context)
  }
  return await startWithOffers(
    { ...init, origin: isNew ? 'created' : 'member', isService, accepted },
    context,
  )
}

/** A member is never asked again, so a start that ends early says how to repeat the answers. */
async function startWithOffers(init: Start, context: CommandContext): Promise<number> {
  const open = new Set(init.accepted.map(({ name }) => name))
  const accepted = init.accepted.map((offer): SetupOffer => ({
    ...offer,
    accept: async (call) => {
      const fact = await offer.accept(call)
      open.delete(offer.name)
      return fact
    },
  }))
  try {
    return await start({ ...init, accepted }, context)
  } finally {
    // The error of a service that fails has this advice already.
    if (open.size > 0 && (!init.isService || context.signal.aborted)) {
      const flags = [...open].map((name) => `--${name}`).join(' ')
      context.note(`${flags} is not in effect yet. To finish the setup: mycelium up ${flags}`)
    }
  }
}

/**
 * Joins by calling `join`, and starts the node: as a service, or else in the foreground of a
 * terminal. Resolves to the exit code.
 */
export async function joinAndStart(
  init: SetupInit,
  join: () => Promise<unknown>,
  context: CommandContext,
): Promise<number> {
  const { paths } = init
  const situation = await situationOf(init, context)
  const isService = await offerService(init, situation, context)
  // The search for the code's issuer needs mDNS already.
  await offerFirewall(init, situation, context)
  await join().catch(async (error: unknown) => {
    if (situation.isMember) await explainUndo(paths, context)
    throw error
  })
  await switchOnMdns(paths, context)
  if (isService || situation.isAttended) {
    return await start({ ...init, origin: 'joined', isService, accepted: [] }, context)
  }
  if (context.isForPeople) context.progress('The node does not run yet. To start it: mycelium up')
  return EXIT_OK
}

/** Joins by calling `join`, and does not start the node. Resolves to the exit code. */
export async function joinOnly(
  init: SetupInit,
  join: () => Promise<number>,
  context: CommandContext,
): Promise<number> {
  const situation = await situationOf(init, context)
  const exitCode = await join()
  // A token needs no open port, and one that is pasted must not be taken for an answer.
  await offerFirewall(init, situation, context)
  return exitCode
}

async function switchOnMdns(paths: Paths, context: CommandContext): Promise<void> {
  await (await localNodeOf(context)).writeDefaults(paths, { mdns: true })
}

/** Tells the user who typed `up` instead of `join` how to go on. */
async function explainUndo(paths: Paths, context: CommandContext): Promise<void> {
  const { signal, offline, note } = context
  const nodes = await runCommand('nodes', {}, { paths, signal, offline }).catch(() => undefined)
  if (nodes !== undefined && nodes.members.length > 1) return
  if (nodes === undefined) note('If this machine is in the right network, start it: mycelium up')
  const { hasSystemd, hasOtherUnit } = await examineMachine(await localNodeOf(context), paths)
  const isService = hasSystemd && !hasOtherUnit && (await unitState()).isActive
  note(undoLine({ dataFolder: paths.dataFolder, isService }))
}

async function askName(context: CommandContext): Promise<string> {
  const answer = await prompt(`Name of the new network [${NETWORK_NAME_DEFAULT}]:`, context)
  // This question is the only chance to refuse, so a refusal must not become the name.
  if (answer === undefined || /^no?$/i.test(answer)) throw new UsageError('no network was created')
  return answer || NETWORK_NAME_DEFAULT
}

/** Returns whether to install the unit. Rejects if `--systemd` demands what is impossible. */
async function offerService(
  { paths, systemd }: SetupInit,
  situation: Situation,
  context: CommandContext,
): Promise<boolean> {
  const answer = answerOf(systemd, situation)
  if (answer === false) return false
  const obstacle = obstacleOf(await examineMachine(await localNodeOf(context), paths))
  if (obstacle === undefined) {
    const question = 'Run the node as a systemd service that starts at boot?'
    return await isAccepted(answer, question, context)
  }
  if (answer === true) throw new NotReadyError(`--systemd: ${obstacle}`)
  if (situation.isAttended) context.note(`The node will run in this terminal, because ${obstacle}.`)
  else context.note(`The node will not run as a service, because ${obstacle}.`)
  return false
}

/** Offers to open the node's ports. It acts at once, so it has to be the last question. */
async function offerFirewall(
  { paths, flags, openPorts }: SetupInit,
  situation: Situation,
  context: CommandContext,
): Promise<void> {
  const config = await (await localNodeOf(context)).configOf(paths, flags)
  await offerPorts(portsOfNode(config), answerOf(openPorts, situation), context)
}

async function start(init: Start, context: CommandContext): Promise<number> {
  const { paths, flags } = init
  if (init.isService) {
    const service = {
      paths,
      args: flags?.args ?? [],
      answers: init.accepted.map(({ name }) => `--${name}`),
      keepsOptions: init.origin === 'member',
    }
    const status = await startService(service, context, (check) => untilReady(init, context, check))
    return await report(init, status, context)
  }
  // From here on, `join` ends in the same ways as `up`.
  serveUntilEnd({ isDetached: true })
  const node = await localNodeOf(context)
  const reportLate = ({ status }: { readonly status: NodeStatus }): Promise<void> => {
    for (const line of upLines(status, context.typed)) context.hint(line)
    return Promise.resolve()
  }
  await node.run({ paths, flags, signal: context.signal }, async () => {
    try {
      const exitCode = await report(init, await untilReady(init, context), context)
      return exitCode === EXIT_OK ? undefined : reportLate
    } catch (error) {
      // The node keeps running, whatever becomes of its report.
      if (!context.signal.aborted) context.note(`warning: ${messageOf(error)}`)
      return undefined
    }
  })
  return EXIT_OK
}

/**
 * Polls until the node is ready and, if it has just joined, sees another member. At the deadline it
 * returns the last status or throws the last error.
 *
 * @param check - rejects if waiting is futile
 */
async function untilReady(
  { paths, origin }: Start,
  context: CommandContext,
  check?: () => Promise<void>,
): Promise<NodeStatus> {
  const { signal, offline } = context
  const node = await localNodeOf(context)
  const endMs = performance.now() + READY_MS_MAX
  for (;;) {
    const isLast = performance.now() >= endMs
    try {
      const status = await runCommand('status', {}, { paths, signal, offline })
      const isAlone = status.members.every(({ isSelf, state }) => isSelf || state === 'away')
      if (isLast || (status.isReady && !(origin === 'joined' && isAlone))) return status
    } catch (error) {
      signal.throwIfAborted()
      await check?.()
      if (isLast || (node.exitCodeOf(error) !== EXIT_NOT_READY && codeOf(error) !== 'ECONNRESET')) {
        throw error
      }
    }
    await setTimeout(POLL_INTERVAL_MS, undefined, { signal })
  }
}

/** Carries out the accepted offers, and prints what is true now and what to type next. */
async function report(init: Start, status: NodeStatus, context: CommandContext): Promise<number> {
  const { paths, origin, isService } = init
  const call = { paths, signal: context.signal }
  const facts: string[] = []
  for (const offer of init.accepted) facts.push(await offer.accept(call))
  const advice = await (await localNodeOf(context)).adviceOf(paths, status)
  const isAlone = status.isReady && status.members.length === 1 && status.members[0]?.isAuthority
  const created = isAlone
    ? await runCommand('code.create', {}, { ...call, offline: context.offline })
    : undefined
  if (created?.isDiscoverable === false) {
    facts.push('This node listens only on loopback, so join needs --at with its address.')
  }
  const { code, expiresAt } = created ?? {}
  const view = { ...status, origin, isService, facts, advice, code, dataFolder: paths.dataFolder }
  const { networkName, node, name, isReady } = status
  // `join` has printed its own result.
  if (context.isForPeople || origin !== 'joined') {
    const result = {
      networkName,
      node,
      name,
      isReady,
      isService,
      isCreated: origin === 'created',
      code,
      expiresAt,
    }
    context.result('mycelium.up/1', result, () => setupLines(view, context.typed))
  }
  return isReady ? EXIT_OK : EXIT_NOT_READY
}
