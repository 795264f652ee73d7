/**
 * Chooses the polynomial with which restic splits files. This package does not use it, but restic
 * refuses a repository whose polynomial is reducible. A polynomial over GF(2) is a bigint whose
 * bits are its coefficients.
 */

const DEGREE = 53n
const X = 2n

function remainder(dividend: bigint, divisor: bigint): bigint {
  const degreeOf = (value: bigint): number => value.toString(2).length - 1
  let rest = dividend
  while (rest !== 0n && degreeOf(rest) >= degreeOf(divisor)) {
    rest ^= divisor << BigInt(degreeOf(rest) - degreeOf(divisor))
  }
  return rest
}

/** Squaring over GF(2) puts a zero between all coefficients. */
function square(value: bigint): bigint {
  return BigInt(`0b${value.toString(2).split('').join('0')}`)
}

/**
 * Tests a polynomial of degree 53 (Rabin, Probabilistic Algorithms in Finite Fields, 1980). The
 * degree is prime, so one that divides x^(2^53) - x has only factors of degree 1 and 53. Only two
 * factors have degree 1, and each occurs once.
 */
export function isIrreducible(polynomial: bigint): boolean {
  let power = X
  for (let step = 0n; step < DEGREE; step++) power = remainder(square(power), polynomial)
  return power === X
}

/** Returns a random irreducible polynomial. About one candidate in 27 is one. */
export function choosePolynomial(randomBits: () => bigint): bigint {
  for (;;) {
    const candidate = BigInt.asUintN(Number(DEGREE), randomBits()) | (1n << DEGREE) | 1n
    if (isIrreducible(candidate)) return candidate
  }
}
