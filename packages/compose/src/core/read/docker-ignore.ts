/** `.dockerignore`: the last pattern decides that fits a path, or a folder above it. */

export interface IgnoreRules {
  /** @param path - below the context */
  isIgnored(path: string): boolean
  /** Whether an exception may fit something in this folder. */
  mayKeepBelow(path: string): boolean
}

const TOKEN = /\*\*\/?|\\.|\[[^\]]+\]|./gs
const WILDCARDS: Readonly<Record<string, string>> = {
  '**/': '(?:.*/)?',
  '**': '.*',
  '*': '[^/]*',
  '?': '[^/]',
}

/** @throws {SyntaxError} a range of characters runs backwards */
export function parseDockerIgnore(text: string): IgnoreRules {
  const rules = text
    .split('\n')
    .filter((line) => !line.startsWith('#'))
    .map((line) => {
      const pattern = cleaned(line.trim().replace(/^!\s*/, ''))
      return {
        isException: line.trim().startsWith('!'),
        start: pattern.replace(/[*?[\\].*/, ''),
        form: new RegExp(`^${pattern.replaceAll(TOKEN, expressionOf)}(?:/|$)`, 's'),
      }
    })
  return {
    isIgnored: (path) => rules.findLast(({ form }) => form.test(path))?.isException === false,
    mayKeepBelow: (path) =>
      rules.some(
        ({ isException, start }) =>
          isException && (start.startsWith(`${path}/`) || path.startsWith(start)),
      ),
  }
}

function cleaned(pattern: string): string {
  return pattern
    .split('/')
    .filter((part) => part !== '' && part !== '.')
    .join('/')
    .replaceAll(/\*{3,}/g, '**')
}

function expressionOf(token: string): string {
  return WILDCARDS[token] ?? (/^\[./.test(token) ? token : token.slice(-1).replace(/\W/, '\\$&'))
}
