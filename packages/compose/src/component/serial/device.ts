/** Opens and sets up a serial device of this machine. */
import { execFile } from 'node:child_process'
import { close, constants, open } from 'node:fs'
import { isatty, ReadStream } from 'node:tty'
import { promisify } from 'node:util'
import type { LineSettings } from '../../core/serial/frames.ts'

const STTY_MS_MAX = 10_000
/** With `clocal`, opening the device does not wait for a modem's carrier. */
const RAW = ['raw', '-echo', '-iexten', 'cs8', '-parenb', 'clocal', 'cread']

/** Returns a stream that can also be written to. */
export async function openDevice(path: string): Promise<ReadStream> {
  const fd = await promisify(open)(
    path,
    constants.O_RDWR | constants.O_NOCTTY | constants.O_NONBLOCK,
  )
  let device: ReadStream | undefined
  try {
    if (!isatty(fd)) throw new Error(`${path} is no serial device`)
    await stty(path, RAW)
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
  await stty(path, [`${baud}`, flag('cstopb', hasTwoStopBits), flag('crtscts', hasFlowControl)])
}

async function stty(path: string, words: readonly string[]): Promise<void> {
  await promisify(execFile)('stty', ['-F', path, ...words], { timeout: STTY_MS_MAX }).catch(
    (cause: Error & { readonly stderr?: string }) => {
      throw new Error(cause.stderr?.split('\n')[0] || cause.message, { cause })
    },
  )
}
