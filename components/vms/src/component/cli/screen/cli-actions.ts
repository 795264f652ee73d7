import { addAbortListener, once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import {
  type EndCause,
  EndedError,
  NotReadyError,
  PortError,
  UsageError,
} from '@mycelium/component'
import {
  checkArgument,
  type CommandAction,
  type CommandContext,
  writeNewFile,
} from '@mycelium/component/cli'
import { messageOf } from '@mycelium/interface/errors'
import { vmName } from '@mycelium/lan'
import { execute } from '../../commands.ts'
import type { ScreenTarget } from './follow-screen.ts'
import { checkHasScreen } from '../../screen/no-screen.ts'
import { takeScreenshot } from './screenshot.ts'
import { admitViewer, createPassword } from './viewer-login.ts'
import { serveViewer } from './viewer-session.ts'

interface ScreenOptions {
  readonly port?: number
  readonly screenshot?: string
}

const HOST = '127.0.0.1'
/** The most connections, including those that have not sent the password yet. */
const CONNECTIONS_MAX = 32
/** Other commands end silently at these events, but this one often runs in the background. */
const ENDINGS: Partial<Record<EndCause, string>> = {
  SIGHUP: 'its terminal was closed',
  SIGTERM: 'it received SIGTERM',
  'output closed': 'its output was closed',
  'parent gone': 'the process that started it has exited',
}

/** Runs `mycelium vm screen`. */
export const showScreen: CommandAction<ScreenOptions> = async (options, context, [given = '']) => {
  const { port, screenshot: file } = options
  if (port !== undefined && file !== undefined)
    throw new UsageError('--screenshot opens no port: leave out --port')
  const [name, { paths, signal }] = [checkArgument(given, vmName), context]
  using _ending = addAbortListener(signal, () => {
    const why = signal.reason instanceof EndedError && ENDINGS[signal.reason.endedBy]
    if (why) context.note(`vm screen ends, because ${why}`)
  })
  const { vm } = await execute('vm.show', { name }, { paths, signal })
  checkHasScreen(vm)
  const note = (line: string): void => context.note(context.typed(line))
  const target = { name, socket: paths.socket, note, signal }
  const fix = `mycelium vm start ${name}`
  if (file === undefined) {
    if (vm.state === 'stopped') note(`${name} is stopped, so viewers wait for: ${fix}`)
    return await listen(target, port ?? 0, context)
  }
  if (vm.state === 'stopped') throw new NotReadyError(`${name} is stopped`, { fix })
  await writeNewFile(file, () => takeScreenshot(target))
  context.result('mycelium.vm.screenshot/1', { name, file }, () => [`${file} shows ${name}`])
}

/** Serves viewers until the command is ended, or the node refuses it for good. */
async function listen(
  target: ScreenTarget,
  wanted: number,
  context: CommandContext,
): Promise<never> {
  const { name, note } = target
  const password = createPassword()
  const refused = new AbortController()
  const signal = AbortSignal.any([target.signal, refused.signal])
  const sockets = new Set<Socket>()
  const serve = async (viewer: Socket): Promise<void> => {
    sockets.add(viewer.on('error', () => {})) // reading reports it
    try {
      if (await admitViewer(viewer, password)) await serveViewer(viewer, { ...target, signal })
    } catch (error) {
      if (error instanceof RangeError) note(`a viewer was disconnected: ${messageOf(error)}`)
      else refused.abort(error)
    } finally {
      sockets.delete(viewer.destroy())
    }
  }
  const server = createServer({ noDelay: true }, (viewer) => void serve(viewer))
  server.maxConnections = CONNECTIONS_MAX
  await once(server.listen(wanted, HOST), 'listening').catch((error: Error) => {
    throw new PortError('--port', error)
  })
  const { port } = server.address() as AddressInfo
  context.result('mycelium.vm.screen/1', { name, host: HOST, port, password }, () => [
    `The screen of ${name} is at vnc://${HOST}:${port} until you press Ctrl-C.`,
    `  password:     ${password}`,
    `  for example:  vncviewer ${HOST}::${port}`,
    'A takeover undoes nothing that you have seen, unless the VM has --best-effort.',
    'With --survive disk, it boots the VM again.',
  ])
  if (!signal.aborted) await once(signal, 'abort')
  server.close()
  for (const socket of sockets) socket.destroy()
  throw signal.reason
}
