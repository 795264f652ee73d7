/** `.dockerignore` rules. The last pattern that matches a path or one of its ancestors decides. */

export interface IgnoreRules {
  /** @param path - relative to the build context */
  isIgnored(path: string): boolean
  /** True if an exception may match something in this directory. */
  mayKeepBelow(path: string): boolean
}

const TOKEN = /\*\*\/?|\\.|\[[^\]]+\]|./gs
const WILDCARDS: Readonly<Record<string, string>> = {
  '**/': '(?:.*/)?',
  '**': '.*',
  '*': '[^/]*',
  '?': '[^/]',
}

/**
 * Parses a `.dockerignore` file.
 * @throws {SyntaxError} if a character range is reversed
 */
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
