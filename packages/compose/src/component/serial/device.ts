/** Opens and sets up a serial device of this machine. */
import { execFile } from 'node:child_process'
import { close, constants, open } from 'node:fs'
import { isatty, ReadStream } from 'node:tty'
import { promisify } from 'node:util'
import { embed } from '@mycelium/interface/embed'
import type { LineSettings } from '../../core/serial/frames.ts'

const OPEN_FLAGS = constants.O_RDWR | constants.O_NOCTTY | constants.O_NONBLOCK
const RUN_MS_MAX = 10_000
/** How long earlier output may take to leave with the former settings. */
const DRAIN_MS_MAX = 2_000
/** With `clocal`, opening the device does not wait for a modem's carrier. */
const RAW = ['raw', '-echo', '-iexten', 'cs8', '-parenb', 'clocal', 'cread']
const SET_SPEED = embed('./set-speed.pl', import.meta.url)

/** Returns a stream that can also be written to. */
export async function openDevice(path: string): Promise<ReadStream> {
  // The last close of a port waits up to 30 s for its output to leave, and a stream is closed on
  // the main thread. So this descriptor outlasts the stream, and the thread pool closes it.
  const last = await promisify(open)(path, OPEN_FLAGS)
  try {
    if (!isatty(last)) throw new Error(`${path} is no serial device`)
    await stty(path, ['-drain', ...RAW])
    const release = async (): Promise<void> => {
      // Without flow control, a device that withholds CTS no longer holds the output back.
      await stty(path, ['-drain', '-crtscts']).catch(() => {})
      close(last, () => {})
    }
    return (await openStream(path)).once('close', () => void release())
  } catch (error) {
    await promisify(close)(last)
    throw error
  }
}

async function openStream(path: string): Promise<ReadStream> {
  const fd = await promisify(open)(path, OPEN_FLAGS)
  let device: ReadStream | undefined
  try {
    device = new ReadStream(fd)
    return device
  } finally {
    // libuv opens a terminal again, and then leaves the given descriptor to its caller.
    const { _handle: handle } = (device ?? {}) as { _handle?: { fd: number } }
    if (handle?.fd !== fd) await promisify(close)(fd)
  }
}

export async function setLine(path: string, settings: LineSettings): Promise<void> {
  const { baud, hasTwoStopBits, hasFlowControl } = settings
  const flag = (name: string, isSet: boolean): string => (isSet ? name : `-${name}`)
  const flags = [flag('cstopb', hasTwoStopBits), flag('crtscts', hasFlowControl)]
  // The output never leaves while the device withholds CTS.
  await stty(path, flags, DRAIN_MS_MAX).catch(() => stty(path, ['-drain', ...flags]))
  await stty(path, ['-drain', `${baud}`]).catch(() =>
    run('perl', ['-e', SET_SPEED, path, `${OPEN_FLAGS}`, `${baud}`], RUN_MS_MAX),
  )
}

function stty(path: string, words: readonly string[], timeoutMs = RUN_MS_MAX): Promise<void> {
  return run('stty', ['-F', path, ...words], timeoutMs)
}

async function run(program: string, args: readonly string[], timeout: number): Promise<void> {
  const env = { ...process.env, LC_ALL: 'C' }
  await promisify(execFile)(program, args, { timeout, env }).catch(
    (cause: Error & { readonly stderr?: string }) => {
      throw new Error(cause.stderr?.split('\n')[0] || cause.message, { cause })
    },
  )
}
