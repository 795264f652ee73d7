/** Describes a newly created VM to the user, without I/O. */

export interface NewVmView {
  readonly vm: {
    readonly name: string
    readonly state: string
    readonly message: string
    readonly address?: string | undefined
    readonly unreachable?: string | undefined
    readonly hosts: readonly string[]
    readonly backups: number
    readonly survive?: string | undefined
    readonly protectedBy: readonly string[]
    readonly unable?: readonly { readonly node: string; readonly why: string }[] | undefined
  }
  /** The addresses at which programs on this machine reach it. */
  readonly endpoints: readonly string[]
  readonly answers: boolean
}

/** Returns the lines to print. Commands in them are written as `mycelium COMMAND`. */
export function newVmLines({ vm, endpoints, answers }: NewVmView): readonly string[] {
  const { name, state, message } = vm
  const hint = `mycelium vm console ${name}`
  if (state !== 'running') return [`${name}: ${message}. Its console: ${hint}`]
  const where = endpoints.join(' and ')
  const safety = [safetyOf(vm), ...reasonsOf(vm)]
  if (answers) return [...safety, `it answers at ${where}`]
  if (where !== '') return [...safety, `it does not answer at ${where} yet; its console: ${hint}`]
  return [...safety, `${addressOf(vm)}; its console: ${hint}`]
}

interface LoginRequest {
  readonly ports?: readonly { readonly guest: number }[] | undefined
  readonly sshKeys?: readonly string[]
  readonly cloudInit?: string
}

/** Says how to log in to a cloud image. Its endpoints are in the order of its ports. */
export function loginLines(
  { vm, endpoints }: NewVmView,
  { ports = [], sshKeys, cloudInit }: LoginRequest,
): readonly string[] {
  const endpoint = endpoints[ports.findIndex(({ guest }) => guest === 22)] ?? vm.address
  if (endpoint === undefined || (sshKeys ?? cloudInit) === undefined) return []
  const [host, port = '22'] = endpoint.split(':')
  const ssh = port === '22' ? 'ssh' : `ssh -p ${port}`
  return [`to log in as the image's user, such as debian or ubuntu: ${ssh} USER@${host}`]
}

function safetyOf(vm: NewVmView['vm']): string {
  const { name, hosts, backups: standbyCount, protectedBy, survive } = vm
  const count = protectedBy.length
  if (count > 0 && survive === 'disk') {
    return `${name} runs; if its machine fails, another boots it from all that it has flushed`
  }
  if (count > 0) return `${name} runs, and ${count} other ${nodes(count)} can take over`
  const lost = 'no node takes over if its machine fails'
  if (standbyCount === 0) return `${name} runs without a standby: ${lost}`
  if (hosts.length > 1) return `${name} runs, and its standby is syncing`
  return `${name} runs without a standby, as no other node can be one: ${lost}`
}

/** Returns lines that explain why the VM has too few standbys. */
function reasonsOf(vm: NewVmView['vm']): readonly string[] {
  const { hosts, backups: standbyCount, unable = [] } = vm
  if (hosts.length > standbyCount) return []
  return unable.map(({ node, why }) => `${node} cannot take it over: ${why}`)
}

function nodes(count: number): string {
  return count === 1 ? 'node' : 'nodes'
}

function addressOf({ address, unreachable }: NewVmView['vm']): string {
  if (address === undefined) return 'it has no network'
  const reason = unreachable === undefined ? '' : `, which is unreachable from here: ${unreachable}`
  return `its address is ${address}${reason}`
}
