/** Decides which command of the node an SSH session stands for. */
import { toDo } from '@mycelium/interface/errors'

export interface TerminalSize {
  readonly rows: number
  readonly columns: number
}

export interface SessionRequest {
  /** The user name: `PROJECT.SERVICE`, or `PROJECT`. */
  readonly user: string
  /** The command line. Without one, the client wants a shell. */
  readonly line?: string | undefined
  readonly terminal?: TerminalSize | undefined
}

export type Route =
  /** A command whose bytes are the session's standard streams. */
  | { readonly kind: 'stream'; readonly name: string; readonly input: object }
  /** Any command. Its input is JSON, or `-` for the standard input. */
  | { readonly kind: 'call'; readonly name: string; readonly json: string }
  | { readonly kind: 'refusal'; readonly message: string }

export const NO_COPY: Route = {
  kind: 'refusal',
  message: toDo(
    'SFTP and scp are not supported',
    'use mycelium cp FROM TO, docker cp, or tar over ssh',
  ),
}
const USAGE =
  'the user name must be PROJECT.SERVICE for a shell or a command, or PROJECT for docker -H'
const SHELL = 'command -v bash >/dev/null && exec bash; exec sh'

/** Returns the command for a session. The node checks its input and its caller. */
export function routeOf({ user, line, terminal }: SessionRequest): Route {
  if (/^scp(?: -[a-z]+)* -[ft] /.test(line ?? '')) return NO_COPY
  // The name of a service may have dots, and that of a project may not.
  const [project = '', ...rest] = user.split('.')
  const name = project.toLowerCase()
  if (rest.length > 0) {
    const input = { name, service: rest.join('.'), command: ['sh', '-c', line ?? SHELL] }
    return {
      kind: 'stream',
      name: 'project.exec',
      input: terminal ? { ...input, terminal } : input,
    }
  }
  if (line === 'docker system dial-stdio')
    return { kind: 'stream', name: 'project.engine', input: { name } }
  const [, called, json = '{}'] = /^call ([\w.-]+)(?: (.+))?$/s.exec(line?.trim() ?? '') ?? []
  return called ? { kind: 'call', name: called, json } : { kind: 'refusal', message: USAGE }
}

/** Returns a usable size. A client whose input is no terminal reports 0. */
export function sizeOf({ rows, cols }: { rows: number; cols: number }): TerminalSize {
  return { rows: Math.min(rows || 24, 65_535), columns: Math.min(cols || 80, 65_535) }
}
