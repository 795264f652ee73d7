import { connect } from 'node:net'
import { setTimeout } from 'node:timers/promises'
import type { AbortOptions } from '@mycelium/interface'
import type { CommandInput, CommandResult } from '../commands.ts'
import { describeNow } from '../describe/describe-now.ts'
import { definitionOf } from '../store.ts'
import type { VmManager } from '../vm-manager.ts'

/** The delay between connection attempts. */
const RETRY_MS = 200
/** How long a guest has to accept a connection, and to close it when no request comes. */
const TRY_MS_MAX = 1_000

/**
 * Handles `vm.reach`: waits up to `waitSeconds` until a VM accepts connections from this machine.
 * Rejects with `ERR_NODE_USAGE` if there is no such VM.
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

/** Returns true if the VM can be expected to respond after more waiting. */
function isOnItsWay(
  { state, unprotected, protectedBy, unreachable }: CommandResult<'vm.create'>['vm'],
  endpoints: readonly string[],
): boolean {
  if (state !== 'running') return state === 'starting'
  // Its output is held until a standby is in sync.
  if (unprotected === 'hold' && protectedBy.length === 0) return false
  return endpoints.length > 0 || unreachable !== undefined
}

/**
 * Returns true if a server accepts connections at the endpoint.
 *
 * @param isProxied - true behind passt, which accepts every connection. A clean close then shows
 * that there is a server, and a reset shows that there is none.
 */
export async function takesConnections(
  endpoint: string,
  isProxied: boolean,
  timeoutMs: number = TRY_MS_MAX,
): Promise<boolean> {
  const [host = '', port] = endpoint.split(':')
  return await new Promise((resolve) => {
    const socket = connect({ host, port: Number(port), allowHalfOpen: true })
    const settle = (answers: boolean): void => {
      socket.destroy()
      resolve(answers)
    }
    socket.setTimeout(timeoutMs, () => settle(false))
    socket.on('error', () => settle(false))
    socket.on('end', () => settle(true))
    socket.on('connect', () => {
      if (!isProxied) return settle(true)
      socket.end()
      socket.resume()
    })
  })
}
