/** The versions of releases and components: the numbers and prereleases of semver.org. */

const NUMBER = '(?:0|[1-9]\\d{0,8})'
const FIELD = `(?:${NUMBER}|[a-z][a-z\\d]{0,15})`

/** Matches `1.4.0` and `1.4.0-rc.1`. Build metadata is not allowed, because it has no order. */
export const VERSION: RegExp = new RegExp(
  `^${NUMBER}(?:\\.${NUMBER}){2}(?:-${FIELD}(?:\\.${FIELD}){0,3})?$`,
)

/** Returns a negative number if the first version is older, 0 if both are the same. */
export function compareVersions(one: string, other: string): number {
  const [[release = '', pre], [otherRelease = '', otherPre]] = [one.split('-'), other.split('-')]
  const order = compareFields(release, otherRelease)
  if (order !== 0 || pre === otherPre) return order
  if (pre === undefined || otherPre === undefined) return pre === undefined ? 1 : -1
  return compareFields(pre, otherPre)
}

/** Numbers come before words, and a list comes before a longer one that begins with it. */
function compareFields(one: string, other: string): number {
  const keyOf = (text: string): string =>
    text.replaceAll(/(?<=^|\.)\d+(?=\.|$)/g, (digits) => digits.padStart(9, '0'))
  const [first, second] = [keyOf(one), keyOf(other)]
  return first === second ? 0 : first < second ? -1 : 1
}
