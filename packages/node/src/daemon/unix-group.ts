import { readFileSync } from 'node:fs'

/** Looks up the id of a Unix group, if it exists (group(5)). */
export function groupOf(name: string): { readonly groupId?: number } {
  try {
    const line = readFileSync('/etc/group', 'utf8')
      .split('\n')
      .find((one) => one.startsWith(`${name}:`))
    const id = line?.split(':')[2]
    return id === undefined ? {} : { groupId: Number(id) }
  } catch {
    return {} // the machine has no group file
  }
}
