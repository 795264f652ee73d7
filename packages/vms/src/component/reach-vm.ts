import { connect } from 'node:net'
import { setTimeout } from 'node:timers/promises'
import type { AbortOptions } from '@mycelium/interface'
import type { CommandInput, CommandResult } from './commands.ts'
import { definitionOf, describeNow } from './handlers/lifecycle.ts'
import type { VmManager } from './vm-manager.ts'

/** Between two tries. */
const RETRY_MS = 200
/** For a guest to take a connection, and to end it after nothing was asked. */
const TRY_MS_MAX = 1_000

/**
 * Waits until a VM takes connections of this machine's programs, or as long as it is asked to.
 * Rejects `ERR_NODE_USAGE` if there is no such VM.
 */
export async function reachVm(
  vms: VmManager,
  { name, waitSeconds }: CommandInput<'vm.reach'>,
  { signal }: AbortOptions,
): Promise<CommandResult<'vm.reach'>> {
  const endMs = performance.now() + waitSeconds * 1_000
  for (;;) {
    const definition = await definitionOf(vms, name)
    const vm = await describeNow(vms, definition)
    const endpoints = vm.state === 'running' ? (vms.gateway?.endpointsOf(definition) ?? []) : []
    const isProxied = vm.reachedAt !== undefined
    const tries = endpoints.map((endpoint) => takesConnections(endpoint, isProxied))
    const answers = (await Promise.all(tries)).includes(true)
    const isSettled = answers || !isOnItsWay(vm, endpoints)
    if (isSettled || performance.now() >= endMs) {
      return { vm, endpoints: [...endpoints], answers, isSettled }
    }
    await setTimeout(RETRY_MS, undefined, signal && { signal })
  }
}

/** Whether it will answer if it is only waited for. */
function isOnItsWay(
  { state, unprotected, protectedBy, unreachable }: CommandResult<'vm.create'>['vm'],
  endpoints: readonly string[],
): boolean {
  if (state !== 'running') return state === 'starting'
  // What it says waits for a backup.
  if (unprotected === 'hold' && protectedBy.length === 0) return false
  return endpoints.length > 0 || unreachable !== undefined
}

/**
 * Whether a server takes connections.
 *
 * @param isProxied - by passt, which takes them in any case: that the other end ends one shows that
 *   there is a server, and that it breaks one shows that there is none
 */
export async function takesConnections(endpoint: string, isProxied: boolean): Promise<boolean> {
  const [host = '', port] = endpoint.split(':')
  return await new Promise((resolve) => {
    const socket = connect({ host, port: Number(port), allowHalfOpen: true })
    const settle = (answers: boolean): void => {
      socket.destroy()
      resolve(answers)
    }
    socket.setTimeout(TRY_MS_MAX, () => settle(false))
    socket.on('error', () => settle(false))
    socket.on('end', () => settle(true))
    socket.on('connect', () => {
      if (!isProxied) return settle(true)
      socket.end()
      socket.resume()
    })
  })
}
