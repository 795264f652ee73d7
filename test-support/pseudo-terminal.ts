/** A pseudo-terminal that stands in for a serial device. It needs `script` of util-linux. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'

export interface PseudoTerminal extends Disposable {
  /** The path at which programs open the device. */
  readonly path: string
  /** All that programs have written to it. */
  readonly received: () => string
  /** Makes the device send a text. */
  readonly send: (text: string) => void
}

export async function openPseudoTerminal(): Promise<PseudoTerminal> {
  const args = ['--quiet', '--command', 'stty raw -echo; tty; exec sleep infinity', '/dev/null']
  const child = spawn('script', args, { stdio: ['pipe', 'pipe', 'inherit'] })
  let text = ''
  child.stdout.setEncoding('latin1').on('data', (more: string) => (text += more))
  while (!text.includes('\n')) await once(child.stdout, 'data')
  const path = text.trim()
  text = ''
  return {
    path,
    received: () => text,
    send: (more) => void child.stdin.write(more, 'latin1'),
    [Symbol.dispose]: () => void child.kill('SIGKILL'),
  }
}
