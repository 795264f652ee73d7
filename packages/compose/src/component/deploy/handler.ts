/**
 * Continues a deploy after an outage of the shared state. On an overloaded machine, leases expire
 * and elections fail without any fault, and a first deploy is what overloads it.
 */
import { randomUUID } from 'node:crypto'
import { messageOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import { Progress } from '../../core/progress.ts'
import { type Call, contentsOf, notingProgress } from '../call.ts'
import type { Input, Result } from '../commands.ts'
import type { Context } from '../context.ts'
import { isOutage, withProjectLock } from '../project-lock.ts'
import { awaitPorts } from './await-ports.ts'
import { deploy, type Deploying } from './deploy.ts'

/** The most consecutive attempts that get no further than an earlier one. */
const ATTEMPTS_MAX = 8
const RETRY_MS = 2_000

/** Deploys a project, and then waits for its ports. That wait blocks no other command. */
export async function deployResuming(
  context: Context,
  input: Input<'project.deploy'>,
  call: Call,
  origin: Omit<Deploying, 'id'> = { open: contentsOf(call) },
): Promise<Result<'project.deploy'>> {
  const done = await deployLocked(context, input, call, origin)
  return { ...done, project: await awaitPorts(context, done.project, input.source.ports, call) }
}

/** Runs {@link deploy} under the project's lock. An outage before it has the lock fails at once. */
async function deployLocked(
  context: Context,
  input: Input<'project.deploy'>,
  call: Call,
  origin: Omit<Deploying, 'id'>,
): Promise<Result<'project.deploy'>> {
  const progress = new Progress()
  const watched = notingProgress(call, progress)
  const deploying = { id: randomUUID(), ...origin }
  let hasBegun = false
  const attempt = (own: Call): Promise<Result<'project.deploy'>> => {
    hasBegun = true
    context.failedDeploys.delete(input.name)
    return deploy(context, input, own, deploying)
  }
  for (let attempts = 1; ; attempts++) {
    const before = progress.count
    try {
      return await withProjectLock(context, input.name, watched, attempt, 'interrupt')
    } catch (error) {
      call.signal.throwIfAborted()
      if (progress.count > before) attempts = 1
      if (!hasBegun) throw error
      if (attempts === ATTEMPTS_MAX || !isOutage(error)) {
        context.failedDeploys.set(input.name, messageOf(error).replace(/\n.*/s, ''))
        throw error
      }
    }
    call.onProgress(`the shared state did not answer in time; continuing with ${input.name}`)
    await pause(RETRY_MS, call.signal, context.clock)
  }
}
