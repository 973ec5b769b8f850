/**
 * The `reason` of an adoption that ends `not-found`, although the name has an orphan that a later adoption may get.
 * An adopter is giving that orphan back. Clients compare this text, so it must not change.
 */
export const orphanNotReady = 'an orphan of that name is not ready yet: ask again'
