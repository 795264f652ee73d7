/** Runs iperf3 as the baseline for throughput. */
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { promisify } from 'node:util'
import { missingTools } from '@mycelium/test-support/system'
import type { ShapedNetwork } from '@mycelium/test-support/shaped-network'

const IPERF3 = 'iperf3'

/** Returns a message that says why iperf3 is unavailable, or an empty string if it is available. */
export function whyNoIperf3(): string {
  return missingTools([IPERF3], IPERF3) ?? ''
}

/** The fields of iperf3's JSON report that are used here. */
interface Iperf3Report {
  readonly end: { readonly sum_received: { readonly bits_per_second: number } }
}

/** Returns iperf3's throughput over `link` in Mbit/s, not counting the first second. */
export async function measureIperf3(
  { near, far, links }: ShapedNetwork,
  { link, seconds }: { readonly link: number; readonly seconds: number },
): Promise<number> {
  const host = links[link]?.far ?? ''
  const serverLine = far.commandLine(IPERF3, ['--server', '--one-off', '--forceflush'])
  const server = spawn(...serverLine, { stdio: ['ignore', 'pipe', 'inherit'] })
  try {
    await listening(server)
    const args = ['--client', host, '--time', `${seconds}`, '--omit', '1', '--json']
    const { stdout } = await promisify(execFile)(...near.commandLine(IPERF3, args))
    return (JSON.parse(stdout) as Iperf3Report).end.sum_received.bits_per_second / 1e6
  } finally {
    server.kill('SIGKILL')
  }
}

async function listening({ stdout }: ChildProcess): Promise<void> {
  if (stdout === null) return
  for (let text = ''; !text.includes('listening');) {
    text += String((await once(stdout, 'data'))[0])
  }
}
