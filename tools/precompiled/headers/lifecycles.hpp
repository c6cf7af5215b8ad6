// For the lifecycles: the headers of Boost.MSM take longer than most tables.
#include <boost/mpl/push_back.hpp>
#include <boost/mpl/vector.hpp>
#include <boost/msm/back/state_machine.hpp>
#include <boost/msm/front/functor_row.hpp>
#include <boost/msm/front/state_machine_def.hpp>

#include "tools/precompiled/headers/standard.hpp"
