/*
 * The promotion of a standby (docs/internals/standby.md), with two operators. A command can be killed between any two steps, the primary
 * can crash, freeze or lose its way to the bucket, and the bucket can be lost for good. The standby has three nodes.
 *
 * The model has no clocks. It assumes that a primary which runs and reaches the bucket answers within the command's timeout, and that an
 * operator who is asked tells the truth. Each symbol other than SOUND removes one rule.
 */
#define NODES 3
#define MOST_WRITES 2
#define FIRST_COMMAND 2    /* its _pid */

mtype = { none, open, paused, closed, asked, confirmed, sealed, replaced };

/* The bucket */
bool isLost;
mtype end = open;       /* the mark of the last segment; closed keeps endWasPaused */
bool endWasPaused;
mtype note = none;
mtype header = none;    /* the next header: the seal, or the primary's next timeline */
byte sealOf;            /* the operator of the seal */
byte archived;

/* The primary */
bool isRunning = true;
bool isCutOff;
bool isPaused;
bool isPauseArchived;   /* only in the memory of the archiver */
bool hasHalted;
bool mustLook;          /* after a start or a freeze */
bool hasMissedLook;     /* it has been without its bucket since its last look */
byte acknowledged;

/* The standby */
byte replayed;
bool hasCut;
byte accepted[NODES];   /* the operator whose seal a node has saved without a source */
byte history;           /* the operator whose history it serves */
bool isComplete;        /* a command has said that nothing is lost */

byte running;           /* the commands that have begun and not ended */
bool isKilled[2];
bool isCalm;

#define reaches (isRunning && !hasHalted && !isCutOff && !isLost)
#define primaryServes (isRunning && !hasHalted && !isPaused && !mustLook)

inline look() {
    if
    :: header == sealed -> hasHalted = true
    :: else
    fi;
    mustLook = false;
    hasMissedLook = false
}

active proctype primary() {
end_primary:
    do
    :: atomic { primaryServes && acknowledged < MOST_WRITES && !isCalm ->
        acknowledged++;
        assert(!isComplete);
        assert(history == 0 || hasMissedLook) }
#ifdef LOOK_ENDS_BEFORE_DECISION
    :: atomic { reaches && (mustLook || hasMissedLook || header == sealed) -> look() }
#else
    :: atomic { reaches && (mustLook || hasMissedLook || header == sealed) && (end != closed || header != none) -> look() }
#endif
    /* The look has a time limit: the loss of the bucket must not stop the primary. */
    :: atomic { isRunning && !hasHalted && !reaches && mustLook -> mustLook = false; hasMissedLook = true }
    :: atomic { reaches && end != closed && !isPaused && archived < acknowledged -> archived = acknowledged; end = open }
    :: atomic { reaches && note == asked && header == none && !isPaused -> isPaused = true }
    :: atomic { reaches && isPaused && !isPauseArchived && end != closed -> archived = acknowledged; end = paused; isPauseArchived = true }
#ifdef CONFIRM_BEFORE_ARCHIVE
    :: atomic { reaches && note == asked && isPaused -> note = confirmed }
#elif defined(ANY_PAUSE_CONFIRMS)
    :: atomic { reaches && note == asked && isPaused && (end == closed -> endWasPaused : isPauseArchived) -> note = confirmed }
#else
    :: atomic { reaches && note == asked && isPaused && isPauseArchived -> note = confirmed }
#endif
    /* A request that is not renewed ends. */
    :: atomic { reaches && note != none -> note = none }
#ifdef RESUME_WITHOUT_SEGMENT
    :: atomic { reaches && note == none && isPaused -> isPaused = false; isPauseArchived = false }
#else
    :: atomic { reaches && note == none && isPaused && end != closed -> end = open; isPaused = false; isPauseArchived = false }
#endif
    :: atomic { reaches && (note == none || !isPauseArchived) && end == closed && header == none -> header = replaced; isPaused = false; isPauseArchived = false }
    od
}

active proctype faults() {
    byte left = 4;
end_faults:
    do
    :: atomic { !isCalm && left > 0 ->
        left--;
        if
        :: isRunning -> isRunning = false; isPauseArchived = false
#ifdef NO_LOOK_AFTER_FREEZE
        :: !isRunning -> isRunning = true
#else
        :: !isRunning -> isRunning = true; mustLook = true
#endif
        :: isCutOff = !isCutOff; hasMissedLook = true
        :: isKilled[0] = true
        :: isLost = true; hasMissedLook = true
        /* lattice admin resume: the operator is sure that no promotion has succeeded or runs. */
        :: isRunning && isPaused && running == 0 && header != sealed && history == 0 && accepted[0] == 0 ->
            isPaused = false; isPauseArchived = false
        :: else
        fi }
    od
}

inline takeOver(who) {
    assert(history == 0 || history == who);
    history = who
}

/* Each node saves the first seal that it is offered. The nodes get it in the order of their ids. */
inline agree(who) {
    node = 0;
    do
    :: node < NODES -> atomic {
#ifdef ACCEPT_ANY_SEAL
        accepted[node] = who;
#else
        if
        :: accepted[node] == 0 -> accepted[node] = who
        :: else -> who = accepted[node]
        fi;
#endif
        node++ }
    :: else -> break
    od;
    takeOver(who)
}

active [2] proctype command() {
    byte me = _pid + 1;
    byte node;
    bool isConfirmed;
    mtype seen;
    atomic { running++ };
    {
        if
        /* The operator is sure that the primary is stopped or lost. It may return later. */
        :: atomic { isLost && !isRunning && history == 0 -> hasCut = true };
           agree(me)
#ifdef OLD_MARK_CONFIRMS
        :: atomic { !isLost && header == none -> isConfirmed = (end == paused); note = asked };
#else
        :: atomic { !isLost && header == none -> note = asked };
#endif
           if
           :: atomic { !isLost && (isConfirmed || note == confirmed) && (end == paused || (end == closed && endWasPaused)) -> isConfirmed = true; seen = end }
           /* The operator accepts a loss. */
           :: atomic { !isLost && !reaches && !isConfirmed -> seen = end }
           fi;
           /* The closing segment and the primary's next one compete for one name. */
           atomic { !isLost && (end == seen || end == closed) && (isConfirmed || !reaches || isPaused) ->
               if
               :: end != closed -> endWasPaused = (end == paused); end = closed
               :: else
               fi };
           atomic { !isLost -> replayed = archived; hasCut = true };
           atomic { !isLost && header == none ->
               header = sealed;
               sealOf = me;
               isComplete = isConfirmed && endWasPaused;
               assert(!isComplete || replayed == acknowledged) }
        fi
    } unless { isCalm || isKilled[_pid - FIRST_COMMAND] };
    atomic { running-- }
}

active proctype nodes() {
end_nodes:
    atomic { !isLost && header == sealed && accepted[0] == 0 -> takeOver(sealOf) }
}

/* At any time, all commands end and nothing fails any more. Then a site serves, or one command makes it so. */
active proctype repair() {
    byte node;
    byte me = 9;
    isCalm = true;
    timeout;
    if
    :: history != 0 || primaryServes
#ifndef NO_RESUME
    /* lattice admin resume */
    :: history == 0 && isRunning && !hasHalted && isPaused && accepted[0] == 0
#endif
    /* lattice admin promote: the primary has stopped for good, or is lost. */
#ifndef NO_PROMOTION_WITHOUT_SOURCE
    :: history == 0 && isLost && (!isRunning || hasHalted || accepted[0] != 0) -> agree(me)
#endif
    :: history == 0 && !isLost && !isRunning
    :: else -> assert(false)
    fi
}
