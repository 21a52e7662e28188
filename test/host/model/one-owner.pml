/*
 * The rule of agent/core/guard/judge-notices.ts. Both hosts hold the address; host 0 stays first.
 * A tick is 100 ms, and every time is an age. Each direction of the link comes and goes at will,
 * the rounds have any offset, and nft answers up to 200 ms late.
 *
 * Until it has heard host 0, host 1 may say in any round that it has restarted its address.
 *
 * Broken variants: NAMES_CONTESTED, NEVER_UNHEARD, RESTARTS_UNBOUND.
 */
#define ROUND 5
#define FRESH 8
#define UNHEARD 9
#define CONTEST 14
#define BOUND 30
#define OLD 20

bool holds[2] = true, carries[2], contests[2];
byte phase[2], answersIn[2];
/* The peer's last notice: in the kernel, in the open question, and in the contest. */
byte came[2] = OLD, word[2] = OLD, heard[2] = OLD;
byte named[2] = OLD;
/* Time for which one direction has carried every frame. */
byte audible;
/* The notice of a restart: since it was said, in the kernel of host 0, and in its open question. */
byte restartSaid = OLD, restartCame = OLD, restartWord = OLD;
bool hasHeard;
/* The link last changed amid a contest. A restart may then add a second. */
bool wasContested;

#ifdef RESTARTS_UNBOUND
#define isIgnored false
#else
#define isIgnored (restartSaid - word[1] <= UNHEARD)
#endif

#ifdef NEVER_UNHEARD
#define isUnheard(me) false
#else
#define isUnheard(me) (named[me] - word[me] > UNHEARD)
#endif
#define older(age) age = (age < OLD -> age + 1 : OLD)

inline round(me) {
  if
  :: holds[me] && phase[me] == 0 ->
#ifdef NAMES_CONTESTED
    came[1 - me] = (carries[me] -> 0 : came[1 - me]);
#endif
    if
    :: !contests[me] -> named[me] = 0; came[1 - me] = (carries[me] -> 0 : came[1 - me])
    :: else
    fi;
    if
    :: me == 1 && !hasHeard -> restartSaid = 0; restartCame = (carries[1] -> 0 : restartCame)
    :: me == 0 -> restartWord = restartCame
    :: me == 1
    fi;
    word[me] = came[me];
    if :: answersIn[me] = 1 :: answersIn[me] = 3 fi
  :: else
  fi
}

inline judge(me) {
  if
  :: holds[me] && answersIn[me] == 1 ->
    if
    :: word[me] > FRESH || word[me] >= heard[me] ->
      contests[me] = contests[me] && word[me] <= FRESH && named[me] < CONTEST;
      heard[me] = (contests[me] -> heard[me] : OLD)
    :: word[me] <= FRESH && word[me] < heard[me] ->
      if
      :: me == 1 -> holds[1] = isIgnored; hasHeard = true
      :: me == 0 && (isUnheard(0) || restartWord <= FRESH) -> holds[0] = false
      :: else -> contests[me] = true; heard[me] = word[me]
      fi
    fi;
    word[me] = OLD
  :: else
  fi
}

inline age(me) {
  older(came[me]); older(word[me]); older(heard[me]); older(named[me]);
  came[me] = (came[me] > FRESH -> OLD : came[me]);
  phase[me] = (phase[me] + 1) % ROUND;
  answersIn[me] = (answersIn[me] > 0 -> answersIn[me] - 1 : 0)
}

active proctype pair() {
  select (audible : 0 .. ROUND - 1);
  phase[1] = audible;
  audible = 0;
  do
  :: atomic {
    if
    :: skip
    :: carries[0] = !carries[0]; audible = 0
    :: carries[1] = !carries[1]; audible = 0
    fi;
    wasContested = (audible == 0 -> contests[0] || came[0] < OLD || word[0] < OLD : wasContested);
    if :: true -> round(0); round(1) :: true -> round(1); round(0) fi;
    judge(0); judge(1);
    assert(holds[0] || holds[1]);
    audible = (holds[0] && holds[1] && (carries[0] || carries[1]) -> audible + 1 : 0);
    if
    :: restartSaid == OLD || !wasContested -> assert(audible < BOUND)
    :: else -> assert(audible < BOUND + 10)
    fi;
    age(0); age(1);
    older(restartSaid); older(restartCame); older(restartWord);
    restartCame = (restartCame > FRESH -> OLD : restartCame);
    restartWord = (answersIn[0] == 0 -> OLD : restartWord)
  }
  od
}
