import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { DrillLan } from '@mycelium/drills/testing'
import type { StackName } from './stacks.ts'

/**
 * Uses a deployed stack from the laptop, and runs `meanwhile` in the middle. Resolves to a line
 * about the use, and rejects if a request has failed or data was lost.
 */
export async function useStack(
  lan: DrillLan,
  name: StackName,
  meanwhile: () => Promise<void> = () => Promise.resolve(),
): Promise<string> {
  const { address } = await lan.waitProtected(name)
  const person = [process.execPath, join(import.meta.dirname, 'person.ts'), name, address]
  const [program = '', ...args] = [...lan.laptop.prefix, ...person]
  const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] })
  const exited = once(child, 'exit')
  let last = ''
  for await (last of createInterface({ input: child.stdout })) {
    if (last !== 'under way') continue
    await meanwhile()
    child.stdin.end()
  }
  await exited
  if (child.exitCode !== 0) throw new Error(`the use of ${name} has failed`)
  return last
}
