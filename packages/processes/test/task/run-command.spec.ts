import type { CommandInit, CommandOutcome } from '@mycelium/tasks'
import { describe, expect, it } from 'vitest'
import { WINDOW_BYTES } from '../../src/constants.ts'
import { prepareModule } from '../../src/program/prepare-module.ts'
import { compileCommand, runCommand } from '../../src/task/run-command.ts'
import { noBinaryen } from '../program/kit/modules.ts'
import { command, upperCase } from './commands.ts'

function run(module: Uint8Array, init: Partial<CommandInit> = {}): CommandOutcome {
  return runCommand(compileCommand(module), {
    ...{ args: ['task'], env: [], stdin: new Uint8Array(), files: [], seed: new Uint8Array(32) },
    ...{ memoryBytesMax: 2 ** 23, outputBytesMax: 2 ** 20 },
    ...{ filesMax: 2, pathBytesMax: 3, errorBytesMax: 5 },
    ...init,
  })
}

function stdoutOf(outcome: CommandOutcome): Buffer {
  if (outcome.type !== 'exited') throw new Error(JSON.stringify(outcome))
  return Buffer.from(outcome.stdout)
}

describe.skipIf(noBinaryen)(`a command as a task ${noBinaryen ?? ''}`, () => {
  it('reads and writes more than a window, up to the limit of its output', async () => {
    const [module, size] = [await upperCase(), 3 * WINDOW_BYTES + 1]
    const stdin = Buffer.alloc(size, 'seven b')
    const output = stdoutOf(run(module, { stdin, outputBytesMax: size }))
    expect(output.equals(Buffer.alloc(size, 'SEVEN B'))).toBe(true)
    const tooLong = { type: 'too-long', outputBytes: size }
    expect(run(module, { stdin, outputBytesMax: size - 1 })).toEqual(tooLong)
  })

  it('has its exit code, its trap and the end of its standard error as its result', async () => {
    const failed = run(await upperCase(), { stdin: Buffer.from('!') })
    expect(failed).toMatchObject({ exitCode: 3, stderr: new TextEncoder().encode('loud\n') })
    const trapped = { exitCode: 134, trap: 'unreachable instruction' }
    expect(run(await command('(unreachable)'))).toMatchObject(trapped)
  })

  it('returns the files in /out, within their limits', async () => {
    const module = await command('')
    const bytes = Uint8Array.of(1, 2)
    const withFiles = (paths: string[], init?: Partial<CommandInit>) =>
      run(module, { files: paths.map((path) => ({ path, bytes })), ...init })
    expect(withFiles(['/out/d/e', '/tmp/x', '/out/f'])).toMatchObject({
      files: ['f', 'd/e'].map((path) => ({ path, bytes })),
    })
    for (const paths of [['/out/long'], ['/out/a', '/out/b', '/out/c']])
      expect(withFiles(paths)).toMatchObject({ type: 'trapped' })
    expect(withFiles(['/out/a', '/out/b'], { outputBytesMax: 3 }).type).toBe('too-long')
    expect(withFiles(['/out/a'], { memoryBytesMax: 2 ** 17 }).type).toBe('refused')
  })

  it('sleeps for an hour at once, from a fixed time, and writes to no terminal', async () => {
    const output = stdoutOf(
      run(
        await command(`
          (i64.store offset=24 #128 (i64.const 3600000000000))
          (drop (call $poll_oneoff #128 #256 #1 #8))
          (drop (call $clock_time_get #0 (i64.const 0) #512))
          (drop (call $fd_fdstat_get #1 #520))
          (call $put #1 #512 #9)`),
      ),
    )
    const time = new Date(Number(output.readBigUInt64LE() / 1_000_000n))
    expect([time.toISOString(), output[8]]).toEqual(['2020-01-01T01:00:00.000Z', 0])
  })

  it('has canonical NaNs, and random bytes that follow from its seed', async () => {
    const module = await command(`
      (f32.store #512 (f32.div (f32.load #600) (f32.load #600)))
      (drop (call $random_get #516 #8))
      (call $put #1 #512 #12)`)
    const withSeed = (byte: number) => stdoutOf(run(module, { seed: Buffer.alloc(32, byte) }))
    expect(withSeed(1).readUInt32LE()).toBe(0x7fc0_0000)
    expect(withSeed(1)).toEqual(withSeed(1))
    expect(withSeed(1)).not.toEqual(withSeed(2))
  })

  it('gives no result if its stack overflows, and refuses a prepared module', async () => {
    expect(run(await command('(call $main)')).type).toBe('exhausted')
    const prepared = await prepareModule(await command(''))
    expect(() => compileCommand(prepared)).toThrow('give the original')
  })
})
