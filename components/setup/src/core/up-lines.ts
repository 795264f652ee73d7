/** The status from which `mycelium up` builds its startup message for a terminal. */
import { shellWord } from '@mycelium/component/core'

export interface UpView {
  readonly networkName: string
  readonly isReady: boolean
  /** The status message. */
  readonly message: string
  /** All members, including this node. */
  readonly members: readonly {
    readonly isSelf: boolean
    readonly isAuthority: boolean
    readonly state: string
    readonly name?: string | undefined
  }[]
}

/** Rewrites the commands in a text so that the user can type them as shown. */
export type Typed = (text: string) => string

/** Returns the startup message, with suggested next steps. */
export function upLines(
  { networkName, isReady, message, members }: UpView,
  typed: Typed,
): readonly string[] {
  if (!isReady)
    return [`${networkName} is not ready yet: ${message}`, ...steps([SHOW_STATUS], typed)]
  const others = members.filter(({ isSelf }) => !isSelf)
  const connected = others.filter(({ state }) => state !== 'away').length
  if (others.length > 0) {
    const how = `${connected} of ${others.length} other ${others.length === 1 ? 'node' : 'nodes'}`
    return [`${networkName} is up: ${how} connected.`, ...steps([SHOW_STATUS], typed)]
  }
  const isAuthority = members.some((member) => member.isSelf && member.isAuthority)
  return [
    `${networkName} is up, on this machine only: it cannot tolerate a failure yet.`,
    ...steps([...(isAuthority ? [ADD_MACHINE] : []), SHOW_STATUS], typed),
  ]
}

export interface SetupView extends UpView {
  readonly origin: 'created' | 'joined' | 'member'
  readonly isService: boolean
  readonly dataFolder: string
  /** What the accepted offers have switched on. */
  readonly facts: readonly string[]
  readonly advice: readonly { readonly line: string; readonly steps: readonly Step[] }[]
  /** The join code for the second machine. */
  readonly code?: string | undefined
}

/** Returns the closing lines of a node's first start: what is true now, and what to type next. */
export function setupLines(view: SetupView, typed: Typed): readonly string[] {
  const { networkName, isReady, members, isService, code } = view
  const away = members.filter(({ isSelf, state }) => !isSelf && state === 'away').length
  const count =
    members.length === 1
      ? '1 machine. Nothing survives its failure yet'
      : `${members.length} machines${away > 0 ? `, ${away} unreachable` : ''}`
  const head = view.origin === 'joined' ? `joined ${networkName}` : `${networkName} is up`
  const advice = isReady ? view.advice : []
  const next = advice.flatMap((one) => one.steps)
  if (code !== undefined) {
    next.unshift([`mycelium join ${code}`, 'run this on the next machine, within an hour'])
  }
  const [heading = '', ...commands] = steps(next.length > 0 ? next : [SHOW_STATUS], typed)
  return [
    isReady ? `${head}: ${count}.` : `${networkName} is not ready yet: ${view.message}`,
    isService
      ? 'The node runs as the service mycelium, and starts at boot.'
      : 'The node runs until Ctrl-C. To start it again: mycelium up',
    ...(view.origin === 'joined' ? nameLines(view) : []),
    ...view.facts,
    ...advice.map(({ line }) => line),
    ...(view.origin === 'created' ? [undoLine(view)] : []),
  ]
    .map((line) => typed(line))
    .concat(isService || code !== undefined ? 'next:' : heading, commands)
}

/** Says which name the machine got, and how a reinstalled one takes the place of its old self. */
function nameLines({ members }: UpView): readonly string[] {
  const name = members.find(({ isSelf }) => isSelf)?.name
  if (name === undefined) return []
  const wanted = name.replace(/-\d+$/, '')
  const line = `This machine is named ${name}.`
  if (!members.some((one) => !one.isSelf && one.name === wanted && one.state === 'away'))
    return [line]
  const commands = `mycelium revoke ${wanted} && mycelium node set ${name} --name ${wanted}`
  return [line, `If it replaces ${wanted}, which is unreachable, run: ${commands}`]
}

/** Says how to get rid of a network that was created by mistake. It deletes nothing. */
export function undoLine({
  dataFolder,
  isService,
}: Pick<SetupView, 'dataFolder' | 'isService'>): string {
  const stop = isService
    ? 'run as root: systemctl disable --now mycelium &&'
    : 'stop the node and run:'
  const move = `mv ${shellWord(dataFolder)} ${shellWord(`${dataFolder}.old`)}`
  return `If this machine was meant to join another network, ${stop} ${move}`
}

export interface DevView {
  /** The directory that keeps the data. If absent, the data is deleted on exit. */
  readonly keptIn?: string | undefined
  /** For each component, what does not work on this machine and what to try. */
  readonly parts: readonly {
    readonly lack?: string | undefined
    readonly steps?: readonly Step[]
  }[]
}

/** Returns the startup message of a dev network. */
export function devLines({ keptIn, parts }: DevView, typed: Typed): readonly string[] {
  const end =
    keptIn === undefined ? 'stops it and deletes its data' : `stops it and keeps ${keptIn}`
  return [
    `a dev network is up, on this machine only. Ctrl-C ${end}.`,
    ...parts.flatMap(({ lack }) => lack ?? []),
    ...steps([...parts.flatMap((part) => part.steps ?? []), SHOW_STATUS], typed),
  ]
}

/** If a command is longer than this, the commands are printed without comments. */
const COMMAND_WIDTH_MAX = 60

type Step = readonly [command: string, what: string]

const SHOW_STATUS: Step = ['mycelium status', 'show the status']
const ADD_MACHINE: Step = ['mycelium code create', 'get the command that adds a machine']

/** Formats commands for a shell, each with a comment unless the lines would get too long. */
function steps(all: readonly Step[], typed: Typed): readonly string[] {
  const commands = all.map(([command]) => typed(command))
  const width = Math.max(...commands.map((command) => command.length))
  const lines = all.map(([, what], index) => {
    const command = commands[index] ?? ''
    return width > COMMAND_WIDTH_MAX ? `  ${command}` : `  ${command.padEnd(width)}  # ${what}`
  })
  return ['in another terminal:', ...lines]
}
