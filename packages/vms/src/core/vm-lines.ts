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
  const look = `mycelium vm console ${name}`
  if (state !== 'running') return [`${name}: ${message}. What it said: ${look}`]
  const where = endpoints.join(' and ')
  const safety = [safetyOf(vm), ...reasonsOf(vm)]
  if (answers) return [...safety, `it answers at ${where}`]
  if (where !== '') return [...safety, `it does not answer at ${where} yet; what it says: ${look}`]
  return [...safety, `${addressOf(vm)}; what it says: ${look}`]
}

function safetyOf({ name, hosts, backups, protectedBy, survive }: NewVmView['vm']): string {
  const count = protectedBy.length
  if (count > 0 && survive === 'disk') {
    return `${name} runs; if its machine dies, another boots it from all that it has flushed`
  }
  if (count > 0) return `${name} runs, and ${count} other ${nodes(count)} can go on with it`
  const lost = 'nobody goes on with it if its machine fails'
  if (backups === 0) return `${name} runs without a backup: ${lost}`
  if (hosts.length > 1) return `${name} runs, and its backup is being filled`
  return `${name} runs without a backup, as no other node can hold one: ${lost}`
}

/** Returns lines that explain why the VM has too few standbys. */
function reasonsOf({ hosts, backups, unable = [] }: NewVmView['vm']): readonly string[] {
  if (hosts.length > backups) return []
  return unable.map(({ node, why }) => `${node} cannot go on with it: ${why}`)
}

function nodes(count: number): string {
  return count === 1 ? 'node' : 'nodes'
}

function addressOf({ address, unreachable }: NewVmView['vm']): string {
  if (address === undefined) return 'it has no network'
  const reason = unreachable === undefined ? '' : `, which is not reached from here: ${unreachable}`
  return `its address is ${address}${reason}`
}
