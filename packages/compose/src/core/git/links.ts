/** Decides where the symbolic links of a checkout lead, without looking at any other file. */

/** The most links that Linux follows for one path. */
const HOPS_MAX = 40

/** What a link that leads out of a checkout points to instead. No such path can exist. */
export const OUTSIDE_TARGET = '/dev/null/outside-the-repository'

/**
 * True if a path leaves the tree at any step, or never ends.
 * @param links - the target of each link, by its path from the root of the tree
 */
export function leadsOutside(path: string, links: ReadonlyMap<string, string>): boolean {
  const reached: string[] = []
  const left = path.split('/').reverse()
  let hopCount = 0
  for (let part = left.pop(); part !== undefined; part = left.pop()) {
    if (part === '..' && reached.pop() === undefined) return true
    if (part === '..' || part === '.' || part === '') continue
    const target = links.get([...reached, part].join('/'))
    if (target === undefined) reached.push(part)
    else if (target.startsWith('/') || ++hopCount > HOPS_MAX) return true
    else left.push(...target.split('/').reverse())
  }
  return false
}
