import { PASST_GID } from '../constants.ts'

const NOBODY = 65_534
/** The number of ids that the initial user namespace maps (user_namespaces(7)). */
const ALL_IDS = 2 ** 32 - 1

/**
 * The arguments that put a passt which root starts into {@link PASST_GID}. Its user is the one that
 * passt would choose: nobody, except in a user namespace, where it stays root.
 *
 * @param gidMap - the text of `/proc/self/gid_map`
 * @returns none if the group does not exist in this user namespace
 */
export function runAsArguments(gidMap: string): readonly string[] {
  for (const line of gidMap.split('\n')) {
    const [first = 0, , count = 0] = line.trim().split(/\s+/).map(Number)
    if (first <= PASST_GID && PASST_GID < first + count) {
      return ['--runas', `${count === ALL_IDS ? NOBODY : 0}:${PASST_GID}`]
    }
  }
  return []
}
