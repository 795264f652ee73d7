/** Tests how `untilEnd` reacts to signals, closed output and the death of the parent process. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { text } from 'node:stream/consumers'
import { describe, expect, it } from 'vitest'
import { untilEnd } from '../../src/cli/lifetime.ts'

const program = fileURLToPath(new URL('programs/until-end.ts', import.meta.url))
const node = [process.execPath, '--conditions=@mycelium/source', program] as const

interface Run {
  readonly child: ChildProcessWithoutNullStreams
  /** The pid of the program itself, rather than of a shell that wraps it. */
  readonly pid: number
  /** Resolves when the last process that holds standard error has closed it. */
  readonly stderr: Promise<string>
}

async function start(command: string, args: readonly string[]): Promise<Run> {
  const child = spawn(command, args)
  const stderr = text(child.stderr)
  const [line] = (await once(child.stdout, 'data')) as [Buffer]
  const pid = Number(/^ready (\d+)/.exec(line.toString())?.[1])
  return { child, pid, stderr }
}

describe('untilEnd', () => {
  it.each(['SIGINT', 'SIGTERM', 'SIGHUP'] as const)(
    'exits gracefully on %s, even if it is sent twice',
    async (signal) => {
      const { child, stderr } = await start(node[0], node.slice(1))
      child.kill(signal)
      await once(child.stderr, 'readable')
      child.kill(signal)
      child.stdin.end()
      const [exit] = await Promise.all([once(child, 'exit'), stderr])
      expect(exit).toEqual([0, null])
      expect(await stderr).toBe(`${signal}\n`)
    },
  )

  it('exits when its output is closed, without an EPIPE error', async () => {
    const { child, stderr } = await start(node[0], node.slice(1))
    child.stdin.end()
    child.stdout.destroy()
    expect(await once(child, 'exit')).toEqual([0, null])
    expect(await stderr).toBe('output closed\n')
  })

  it('exits when its parent is killed', async () => {
    // The shell stays alive as the parent, as npm does, and forwards no signals.
    const { child, stderr } = await start('sh', ['-c', '"$@" & wait', 'sh', ...node])
    child.kill('SIGKILL')
    expect(await stderr).toBe('parent gone\n')
  })

  it('returns the same signal to every caller', () => {
    const listeners = process.listenerCount('SIGTERM')
    const signal = untilEnd()
    expect(untilEnd()).toBe(signal)
    expect(signal.aborted).toBe(false)
    expect(process.listenerCount('SIGTERM')).toBeLessThanOrEqual(listeners + 1)
  })
})
