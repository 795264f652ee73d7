/** Finds what an owner would type after reading the remedy of a finding. */

/** A command ends at punctuation, or at a word with which its sentence goes on. */
const COMMAND = /\bmycelium (.+?)(?=[,;)]|\.(?: |$)| \(| (?:and|or|on|says|shows|which)\b|$)/g

/**
 * Returns the arguments of each command that a remedy advises. A command that accepts the finding
 * replaces the others, and one that depends on a condition ("if it is gone") is no advice.
 */
export function advisedCommands(fix: string): string[][] {
  const commands = fix
    .split(/; |\. /)
    .filter((clause) => !/^if\b/i.test(clause))
    .flatMap((clause) => [...clause.matchAll(COMMAND)].map(([, line = '']) => wordsOf(line)))
  const accepting = commands.filter((words) => words.includes('accept'))
  return accepting.length > 0 ? accepting : commands
}

function wordsOf(line: string): string[] {
  return [...line.matchAll(/'([^']*)'|\S+/g)].map(([word, quoted]) => quoted ?? word)
}
