/** Runs one check, and prints its result for test.ts. Resolves to whether it passed. */
export async function check(name: string, work: () => Promise<void> | void): Promise<boolean> {
  try {
    await work()
    console.log(`ok - ${name}`)
    return true
  } catch (error) {
    console.log(`not ok - ${name}`)
    console.log(error instanceof Error ? error.message : String(error))
    return false
  }
}
