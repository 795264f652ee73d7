/** Finds what an owner would type after reading the remedy of a finding. */

/** A command ends at punctuation, or at a word with which its sentence goes on. */
const COMMAND = /\bmycelium (.+?)(?=[,;]|\.(?: |$)| \(| (?:and|or|on|says|shows|which)\b|$)/g

/**
 * Returns the arguments of the command that a remedy advises first. A command that accepts the
 * finding goes before others, and one that depends on a condition ("if it is gone") is no advice.
 */
export function advisedCommand(fix: string): readonly string[] | undefined {
  const commands = fix
    .split(/; |\. /)
    .filter((clause) => !/^if\b/i.test(clause))
    .flatMap((clause) => [...clause.matchAll(COMMAND)].map(([, line = '']) => wordsOf(line)))
  return commands.find((words) => words.includes('accept')) ?? commands[0]
}

function wordsOf(line: string): string[] {
  return [...line.matchAll(/'([^']*)'|\S+/g)].map(([word, quoted]) => quoted ?? word)
}
