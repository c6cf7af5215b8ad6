// Compiled once for all lifecycles: the headers of Boost.MSM take longer than most lifecycles.
//
// No header of the project belongs here. After a change to one of its comments ccache would return
// the former result, and g++ would take the changed header for another one and read it twice.
#include <algorithm>
#include <boost/mpl/push_back.hpp>
#include <boost/mpl/vector.hpp>
#include <boost/msm/back/state_machine.hpp>
#include <boost/msm/front/functor_row.hpp>
#include <boost/msm/front/state_machine_def.hpp>
#include <optional>
#include <string>
#include <variant>
#include <vector>
