/** What `mycelium up` tells whoever sits at its terminal, once it is up. Pure. */

export interface UpView {
  readonly networkName: string
  readonly isReady: boolean
  /** How the node is, in words. */
  readonly message: string
  /** This one included. */
  readonly members: readonly {
    readonly isSelf: boolean
    readonly isAuthority: boolean
    readonly state: string
  }[]
}

/** Gives a command the form in which it can be typed. */
export type Typed = (text: string) => string

export function upLines(
  { networkName, isReady, message, members }: UpView,
  typed: Typed,
): readonly string[] {
  if (!isReady) return [`${networkName} is not ready yet: ${message}`, ...steps([LOOK], typed)]
  const others = members.filter(({ isSelf }) => !isSelf)
  const connected = others.filter(({ state }) => state !== 'away').length
  if (others.length > 0) {
    const how = `${connected} of ${others.length} other ${others.length === 1 ? 'node' : 'nodes'}`
    return [`${networkName} is up: ${how} connected.`, ...steps([LOOK], typed)]
  }
  const isAuthority = members.some((member) => member.isSelf && member.isAuthority)
  return [
    `${networkName} is up, on this machine alone: nothing survives its death yet.`,
    ...steps([...(isAuthority ? JOIN : []), LOOK], typed),
  ]
}

export interface DevView {
  /** Where its data stays; absent: it goes with the network. */
  readonly keptIn?: string | undefined
  /** Of its components: what does not work here, and what to try. */
  readonly parts: readonly {
    readonly lack?: string | undefined
    readonly steps?: readonly Step[]
  }[]
}

/** The same of a dev network. */
export function devLines({ keptIn, parts }: DevView, typed: Typed): readonly string[] {
  const end = keptIn === undefined ? 'ends it, with all that is in it' : `ends it; ${keptIn} stays`
  return [
    `a dev network is up, on this machine alone. Ctrl-C ${end}.`,
    ...parts.flatMap(({ lack }) => lack ?? []),
    ...steps([...parts.flatMap((part) => part.steps ?? []), LOOK], typed),
  ]
}

/** Longer ones fill a line alone. */
const COMMAND_WIDTH_MAX = 60

type Step = readonly [command: string, what: string]

const LOOK: Step = ['mycelium status', 'how it is']
const JOIN: readonly Step[] = [
  ['mycelium token create > token', 'for one more machine: carry the file there'],
  ['mycelium join --token-file token', 'there'],
]

/** As a shell takes them, with what is said of them unless that makes them hard to read. */
function steps(all: readonly Step[], typed: Typed): readonly string[] {
  const commands = all.map(([command]) => typed(command))
  const width = Math.max(...commands.map((command) => command.length))
  const lines = all.map(([, what], index) => {
    const command = commands[index] ?? ''
    return width > COMMAND_WIDTH_MAX ? `  ${command}` : `  ${command.padEnd(width)}  # ${what}`
  })
  return ['in another terminal:', ...lines]
}
