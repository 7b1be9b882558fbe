/*
 * The commit of transactions over groups (docs/internals/transactions.md), for the model checker Spin.
 *
 * Two transactions each add 1 to the keys X and Y, which begin in different groups. Each either lets the group of one key decide, or
 * runs the full two-phase commit of earlier versions. Coordinators crash or give up at any step. Messages arrive late or never, and
 * those without a session arrive repeatedly. Tickets expire, a slot moves, and a backup takes its snapshots, all at any time.
 *
 * Each of these symbols removes one rule of the protocol, and Spin then has to find a violation:
 *
 *   LATE_BEGIN          the coordinator prepares before its ticket exists
 *   RECOVERY_OF_0_4     recovery reads a missing record as an abort, although the ticket exists
 *   LATE_DECISION       a group decides without the ticket
 *   ABORT_IF_UNKNOWN    the coordinator aborts when its decision has no answer
 *   EARLY_END           the record is deleted before all intents are applied
 *   IGNORED_BARRIER     a group decides while a backup takes its snapshots
 *   NO_SESSION          a repeated prepare or decision is executed again
 */

#define X 0
#define Y 1
#define NO_KEY 2

/* The slots are those of X and Y, and this one for tickets and records. */
#define RECORDS 2

#define IsPrepared(t, key) (last[t] != key)

mtype = { unsent, sent, done, refused };

typedef Data {
    byte value[2];
    byte locker[2];     /* 1 + the transaction that has an intent on the key; 0: none */
    byte intent[2];     /* the value that the intent writes */
    bool committed[2];  /* the permanent record of each transaction */
}

/* The value that a key has once recovery has resolved its intent. */
#define Settled(data, key) \
    ((data.locker[key] != 0 && data.committed[data.locker[key] - 1]) -> data.intent[key] : data.value[key])

typedef Messages {
    /* These have a session. Each is executed once at most, at any time after it was sent. */
    mtype begin = unsent;
    mtype prepare[2] = unsent;
    mtype decide = unsent;

    /* Recovery sends these too, without a session. Once sent, each can arrive again and again. */
    mtype apply[2] = unsent;
    bool discard;
    bool end;
}

Data live;
Data backup;
Messages message[2];
bool ticket[2];
byte last[2];           /* the key whose group decides; NO_KEY: both keys are prepared */
byte owner[3];          /* the group of each slot */
bool barrier[2];
byte commits;

#ifdef NO_SESSION
#define Arrives(state) (state != unsent)
#else
#define Arrives(state) (state == sent)
#endif

#define MayChangeRecords (!barrier[owner[RECORDS]])

inline Check() {
    /* Both keys have exactly the committed transactions. A reader waits for a locked key, so it sees the same. */
    assert(Settled(live, X) == commits && Settled(live, Y) == commits)
}

inline Prepare(t, key) {
    if
    :: live.locker[key] == 0 ->
        live.locker[key] = t + 1;
        live.intent[key] = live.value[key] + 1;
        message[t].prepare[key] = done
    :: else -> message[t].prepare[key] = refused
    fi
}

inline Unlock(t, key, applies) {
    if
    :: live.locker[key] == t + 1 ->
        live.value[key] = (applies -> live.intent[key] : live.value[key]);
        live.locker[key] = 0;
        live.intent[key] = 0
    :: else
    fi
}

#ifdef LATE_DECISION
#define HasTicket(t) true
#else
#define HasTicket(t) ticket[t]
#endif

#ifdef IGNORED_BARRIER
#define MayDecide true
#else
#define MayDecide MayChangeRecords
#endif

inline Decide(t) {
    if
    :: HasTicket(t) && MayDecide && last[t] == NO_KEY ->
        /* In the full two-phase commit, the permanent record replaces the one with a time to live. */
        ticket[t] = false;
        live.committed[t] = true;
        commits++;
        message[t].decide = done
    :: HasTicket(t) && MayDecide && last[t] != NO_KEY && owner[last[t]] == owner[RECORDS] && live.locker[last[t]] == 0 ->
        live.value[last[t]]++;
        live.committed[t] = true;
        commits++;
        message[t].decide = done
    :: else -> message[t].decide = refused
    fi
}

/* The groups execute the messages of a transaction in any order. */
proctype Groups(byte t) {
end:
    do
    :: d_step { message[t].begin == sent && MayChangeRecords -> ticket[t] = true; message[t].begin = done }
    :: d_step { ticket[t] -> ticket[t] = false }
    :: d_step { Arrives(message[t].prepare[X]) -> Prepare(t, X); Check() }
    :: d_step { Arrives(message[t].prepare[Y]) -> Prepare(t, Y); Check() }
    :: d_step { Arrives(message[t].decide) -> Decide(t); Check() }
    :: d_step { message[t].apply[X] != unsent -> Unlock(t, X, true); message[t].apply[X] = done; Check() }
    :: d_step { message[t].apply[Y] != unsent -> Unlock(t, Y, true); message[t].apply[Y] = done; Check() }
    :: d_step { message[t].discard -> Unlock(t, X, false); Check() }
    :: d_step { message[t].discard -> Unlock(t, Y, false); Check() }
    :: d_step { message[t].end && MayChangeRecords -> live.committed[t] = false; Check() }
    od
}

#define AllPrepared(t, step, state) \
    ((!IsPrepared(t, X) || message[t].step[X] == state) && (!IsPrepared(t, Y) || message[t].step[Y] == state))

#define Send(t, step, key) message[t].step[key] = (IsPrepared(t, key) && message[t].step[key] == unsent -> sent : message[t].step[key])
#define SendToPrepared(t, step) d_step { Send(t, step, X); Send(t, step, Y) }

inline Complete(t) {
    SendToPrepared(t, apply);
#ifndef EARLY_END
    AllPrepared(t, apply, done);
#endif
    message[t].end = true
}

/* A crash needs no step of its own: Spin also explores the runs in which a coordinator never continues. */
proctype Coordinator(byte t) {
    message[t].begin = sent;
#ifndef LATE_BEGIN
    message[t].begin == done;
#endif
    SendToPrepared(t, prepare);
    if
    :: message[t].begin == done && AllPrepared(t, prepare, done)
    :: true -> goto abort /* A key was locked, or an answer is missing. */
    fi;
    message[t].decide = sent;
    if
    :: message[t].decide == done -> Complete(t); goto finished /* The caller has its answer before Complete. */
    :: message[t].decide == refused
#ifdef ABORT_IF_UNKNOWN
    :: true
#endif
    fi;
abort:
    message[t].discard = true;
finished:
    skip
}

#ifdef RECOVERY_OF_0_4
#define MayStillCommit(t) (ticket[t] && last[t] == NO_KEY)
#else
#define MayStillCommit(t) ticket[t]
#endif

#define HasIntents(t) (live.locker[X] == t + 1 || live.locker[Y] == t + 1)

/* A leader that has seen an intent or the record. It reads record and ticket in one command, any time later. */
proctype Recovery(byte t) {
    HasIntents(t) || live.committed[t];
    if
    :: live.committed[t] -> Complete(t)
    :: !live.committed[t] && !MayStillCommit(t) -> message[t].discard = true
    fi
}

/* Intents, tickets and records move with their slots. A move waits for the barrier. */
proctype Move() {
    if
    :: d_step { !barrier[0] && !barrier[1] -> owner[X] = 1 - owner[X] }
    :: d_step { !barrier[0] && !barrier[1] -> owner[Y] = 1 - owner[Y] }
    :: d_step { !barrier[0] && !barrier[1] -> owner[RECORDS] = 1 - owner[RECORDS] }
    fi
}

inline CopyKey(group, key) {
    if
    :: owner[key] == group ->
        backup.value[key] = live.value[key];
        backup.locker[key] = live.locker[key];
        backup.intent[key] = live.intent[key]
    :: else
    fi
}

inline Snapshot(group) {
    d_step {
        CopyKey(group, X);
        CopyKey(group, Y);
        backup.committed[0] = (owner[RECORDS] == group -> live.committed[0] : backup.committed[0]);
        backup.committed[1] = (owner[RECORDS] == group -> live.committed[1] : backup.committed[1])
    }
}

proctype Backup() {
    byte before;
    d_step { barrier[0] = true; before = commits };
    barrier[1] = true;
    if
    :: Snapshot(0); Snapshot(1)
    :: Snapshot(1); Snapshot(0)
    fi;
    d_step {
        /* A restored cluster has each transaction whole, and all that were committed before the backup. */
        assert(Settled(backup, X) == Settled(backup, Y) && Settled(backup, X) >= before);

        /* Forgetting the backup merges states that differ only in it. */
        backup.value[X] = 0; backup.locker[X] = 0; backup.intent[X] = 0; backup.committed[0] = false;
        backup.value[Y] = 0; backup.locker[Y] = 0; backup.intent[Y] = 0; backup.committed[1] = false;
        before = 0;
        barrier[0] = false
    };
    barrier[1] = false
}

init {
    atomic {
        owner[X] = 0;
        owner[Y] = 1;
        owner[RECORDS] = 1;
        last[0] = Y;
        if
        :: last[1] = X
        :: last[1] = Y
        :: last[1] = NO_KEY
        fi;
        run Groups(0); run Coordinator(0); run Recovery(0);
        run Groups(1); run Coordinator(1); run Recovery(1);
        run Move();
        run Backup()
    }
}
