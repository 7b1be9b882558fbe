/*
 * The waits of transactions over groups and of pages (docs/internals/transactions.md), for the model checker Spin.
 * commit.pml shows that transactions are atomic. This model shows that all requests end, although no ticket ever expires.
 *
 * Each of two groups has two keys, in different slots. Two transactions each use both keys of one group, which they lock, and one key
 * of the other group, which decides. A page reads both keys of a group. A request that is rejected and repeated until a key is free
 * appears as a statement that blocks, so a deadlock is a state without a next step, and starvation is a cycle in which nothing ends.
 *
 * Each of these symbols removes one rule, and Spin then has to find a deadlock or such a cycle:
 *
 *   WAIT_IN_ANY_GROUP      a transaction waits for its last group although it has locks in a higher one
 *   NO_WAIT_WITHOUT_LOCKS  after that rejection, it locks its keys again at once
 *   PIECES_IN_ANY_ORDER    it locks its pieces in any order of the slots
 *   NO_RESERVATION         new locks overtake a page that waits
 *   RESERVATION_FOR_ALL    a page also holds back the further pieces of a transaction that has locks in its group
 */

#define FREE 0
#define First(group) (2 * (group))
#define Second(group) (2 * (group) + 1)

byte locker[4];      /* the transaction that has an intent on the key */
bool isReserved[2];  /* whether a page waits in the group */
bool hasPageEnded;

#define IsFree(group) (locker[First(group)] == FREE && locker[Second(group)] == FREE)

#ifdef RESERVATION_FOR_ALL
#define MayLockFurther(group) (!isReserved[group])
#else
#define MayLockFurther(group) true
#endif

/* All keys at once. After a rejection, one slot after the other. */
inline Prepare(id, group) {
    if
    :: d_step { IsFree(group) && !isReserved[group] -> locker[First(group)] = id; locker[Second(group)] = id }
    :: !IsFree(group) || isReserved[group] ->
        piece = First(group);
#ifdef PIECES_IN_ANY_ORDER
        if
        :: skip
        :: piece = Second(group)
        fi;
#endif
        d_step { locker[piece] == FREE && !isReserved[group] -> locker[piece] = id; piece = piece ^ 1 };
        d_step { locker[piece] == FREE && MayLockFurther(group) -> locker[piece] = id; piece = 0 }
    fi
}

inline Unlock(group) {
    d_step { locker[First(group)] = FREE; locker[Second(group)] = FREE }
}

#ifdef WAIT_IN_ANY_GROUP
#define MayWaitInLastGroup true
#else
#define MayWaitInLastGroup (locked < last)
#endif

proctype Transaction(byte id; byte locked; byte last) {
    byte piece;
    byte key;
    if
    :: key = First(last)
    :: key = Second(last)
    fi;
attempt:
    Prepare(id, locked);
    if
    :: locker[key] == FREE -> Unlock(locked)
    :: locker[key] != FREE && !MayWaitInLastGroup ->
        Unlock(locked);
#ifndef NO_WAIT_WITHOUT_LOCKS
        locker[key] == FREE;
#endif
        goto attempt
    fi
}

/* Further transactions, which keep coming until the page is read. They are short, and each locks one key. */
proctype Stream(byte id; byte key) {
    do
    :: d_step { !hasPageEnded && locker[key] == FREE && !isReserved[key / 2] -> locker[key] = id };
       locker[key] = FREE
    :: hasPageEnded -> break
    od
}

proctype Page(byte group) {
#ifndef NO_RESERVATION
    isReserved[group] = true;
#endif
    d_step { IsFree(group) -> isReserved[group] = false; hasPageEnded = true }
}

init {
    atomic {
        if
        :: run Transaction(1, 0, 1); run Transaction(2, 1, 0)
        :: run Transaction(1, 0, 1); run Transaction(2, 0, 1)
        :: run Transaction(1, 1, 0); run Transaction(2, 1, 0)
        fi;
        if
        :: run Page(0); run Stream(3, First(0)); run Stream(4, Second(0))
        :: run Page(1); run Stream(3, First(1)); run Stream(4, Second(1))
        fi
    }
}
