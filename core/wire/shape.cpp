#include "core/wire/shape.hpp"

#include <algorithm>
#include <boost/pfr/core.hpp>
#include <initializer_list>
#include <optional>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>

#include "core/base/check.hpp"
#include "core/base/names.hpp"
#include "core/base/small_map.hpp"
#include "core/consensus/protocol.hpp"
#include "core/model/decision.hpp"
#include "core/model/state.hpp"
#include "core/server/journal.hpp"
#include "core/wire/entry.hpp"
#include "core/wire/number.hpp"

namespace quorate::wire {
namespace {

using Kind = Shape::Kind;
using Coding = Shape::Coding;

template <class T>
const Shape& shape();

template <class T, class... Ts>
constexpr bool is_one_of = (std::is_same_v<T, Ts> || ...);

// ---- what the struct alone does not say about its message

// These structs have no message of their own: their fields are part of the message around them.
template <class T>
constexpr bool is_inlined = is_one_of<T, CommitSeen, LearnersDiffered, DiskUnread, NotSetAside,
                                      ProbeFact, PeerFact, MemberState, ReplicaEntry, NextStep>;

// These numbers are random, so a varint would rarely be shorter than eight bytes.
template <class T>
constexpr bool is_random = is_one_of<T, MemberId, ClusterId, Nonce, OperationId>;

struct RandomNumber {};

// The fields one after another, each at the first place that its alignment allows. That is the
// layout of every struct without a base (Itanium C++ ABI 2.4).
std::vector<Field> laid_out(std::initializer_list<const Shape*> shapes, const void* fresh,
                            std::size_t size) {
    std::vector<Field> fields;
    std::size_t end = 0;
    std::size_t widest = 1;
    for (const Shape* each : shapes) {
        const std::size_t begin = (end + each->alignment - 1) / each->alignment * each->alignment;
        fields.push_back({each, begin});
        if (each->kind == Kind::number)
            fields.back().skipped = fields.back().fresh = number_at(*each, inside(fresh, begin));
        end = begin + std::max(each->size, each->room);
        widest = std::max(widest, each->alignment);
    }
    QUORATE_REQUIRE((end + widest - 1) / widest * widest == size);
    return fields;
}
template <class... Members>
std::vector<Field> laid_out(std::type_identity<std::tuple<Members&...>>, const void* fresh,
                            std::size_t size) {
    if constexpr (sizeof...(Members) == 0)
        return {};
    else
        return laid_out({&shape<Members>()...}, fresh, size);
}

Field& field_at(const void* member, const void* whole, std::vector<Field>& fields) {
    const auto offset = static_cast<const char*>(member) - static_cast<const char*>(whole);
    return *std::find_if(fields.begin(), fields.end(), [&](const Field& field) {
        return field.offset == static_cast<std::size_t>(offset);
    });
}

// The fields of a struct. They are numbered from 1 in their order, and a variant takes the numbers
// from 16 on, unless `describe` says otherwise.
template <class T>
class Fields {
  public:
    Fields()
        : fields_(laid_out(
              std::type_identity<decltype(boost::pfr::structure_tie(std::declval<T&>()))>{},
              &fresh_, sizeof(T))) {}

    // Gives this number to the field, and the next numbers to the fields after it.
    template <class Member>
    Fields& from(std::uint32_t number, Member T::*member) {
        of(member).number = number;
        return *this;
    }
    template <class Member>
    Fields& random(Member T::*member) {
        of(member).shape = &shape<RandomNumber>();
        return *this;
    }
    // The field came with a later release. It is left out when it has its default, so older bytes
    // stay as they are.
    template <class Member>
    Fields& absent_when_fresh(Member T::*member) {
        of(member).is_absent = [](const void* value) {
            return *static_cast<const Member*>(value) == Member{};
        };
        return *this;
    }

    // The default was this number when the first journals were written, so digests skip it.
    template <class Member>
    Fields& once_born(Member T::*member, std::uint64_t number) {
        of(member).skipped = number;
        return *this;
    }

    std::vector<Field> take() { return std::move(fields_); }

  private:
    template <class Member>
    Field& of(Member T::*member) {
        return field_at(&(fresh_.*member), &fresh_, fields_);
    }

    T fresh_{};
    std::vector<Field> fields_;
};

template <class T>
void describe(Fields<T>&) {}

void describe(Fields<AgentStarted>& fields) { fields.random(&AgentStarted::entropy); }
void describe(Fields<CommandEnded>& fields) { fields.from(2, &CommandEnded::outcome); }
void describe(Fields<MemberStatus>& fields) {
    fields.absent_when_fresh(&MemberStatus::storage_version)
        .absent_when_fresh(&MemberStatus::published_after);
}
void describe(Fields<Policy>& fields) {
    fields.once_born(&Policy::high_water_period, 60'000'000)
        .once_born(&Policy::peers_wait, 0)
        .once_born(&Policy::record_copies, 0)
        .once_born(&Policy::damaged_after, 0)
        .once_born(&Policy::compacts, 0)
        .once_born(&Policy::defragment_after, 0)
        .once_born(&Policy::slowest_rate, 0);
}
void describe(Fields<JournalEntry>& fields) { fields.random(&JournalEntry::digest); }
void describe(Fields<consensus::ChangeRequest>& fields) {
    fields.from(1, &consensus::ChangeRequest::within);
}
void describe(Fields<consensus::ChangeReply>& fields) {
    fields.from(1, &consensus::ChangeReply::state);
}
void describe(Fields<PeerReport>& fields) {
    fields.random(&PeerReport::boot)
        .from(8, &PeerReport::content)
        .absent_when_fresh(&PeerReport::first_served);
}
void describe(Fields<DiskReport>& fields) {
    fields.from(18, &DiskReport::v2_request)
        .from(17, &DiskReport::stores)
        .from(19, &DiskReport::members);
}
void describe(Fields<ReplicaEntry>& fields) {
    fields.absent_when_fresh(&ReplicaEntry::etcd_version);
}
// The advice was there first, and in ClusterState the number after it was taken.
void describe(Fields<NextStep>& fields) { fields.from(3, &NextStep::action); }
void describe(Fields<ClusterState>& fields) { fields.from(5, &ClusterState::retry_at); }
void describe(Fields<State>& fields) {
    fields.absent_when_fresh(&State::alarm)
        .absent_when_fresh(&State::space)
        .absent_when_fresh(&State::backup)
        .absent_when_fresh(&State::request)
        .absent_when_fresh(&State::restore)
        .absent_when_fresh(&State::rollout)
        .absent_when_fresh(&State::downgrade)
        .absent_when_fresh(&State::features)
        .absent_when_fresh(&State::maintenance)
        .absent_when_fresh(&State::tuning)
        .absent_when_fresh(&State::retention)
        .absent_when_fresh(&State::restart);
}
void describe(Fields<Facts>& fields) {
    fields.random(&Facts::entropy)
        .absent_when_fresh(&Facts::judged)
        .absent_when_fresh(&Facts::operations)
        .absent_when_fresh(&Facts::repeated_exit)
        .absent_when_fresh(&Facts::space)
        .absent_when_fresh(&Facts::compactions_apart)
        .absent_when_fresh(&Facts::backup)
        .absent_when_fresh(&Facts::history)
        .absent_when_fresh(&Facts::repairs)
        .absent_when_fresh(&Facts::voters_reached)
        .absent_when_fresh(&Facts::tie)
        .from(40, &Facts::learners_differed)
        .from(37, &Facts::peers)
        .from(42, &Facts::rebuild_seen_at)
        .from(48, &Facts::compared);
}

// ---- shapes

// Numbers the fields, and lists them in the order in which they are written.
void number(Shape& message) {
    std::uint32_t next = 1;
    for (Field& field : message.fields) {
        const Shape& shape = *field.shape;
        if (&shape == &wire::shape<UnknownFields>()) {
            message.unknown_at = field.offset;
            continue;
        }
        if (field.number != 0)
            next = field.number;
        else if (shape.kind == Kind::variant)
            next = 16;
        field.number = next++;
        if (!shape.is_inlined) {
            message.wire.push_back(field);
            continue;
        }
        if (shape.unknown_at) message.unknown_at = field.offset + *shape.unknown_at;
        for (Field inner : shape.wire) {
            inner.offset += field.offset;
            inner.number += field.number - 1;
            next = inner.number + 1;
            message.wire.push_back(inner);
        }
    }
    std::sort(message.wire.begin(), message.wire.end(),
              [](const Field& a, const Field& b) { return a.number < b.number; });
    std::uint32_t first_free = 1;
    for (Field& field : message.wire) {
        QUORATE_REQUIRE(field.number >= first_free);  // a variant has a number for each alternative
        if (field.fresh != 0) message.is_born_zero = false;
        if (field.shape->kind == Kind::variant)
            field.numbers = static_cast<std::uint32_t>(field.shape->fields.size());
        first_free = field.number + field.numbers;
        if (field.shape->coding != Coding::enumerated && field.shape->kind != Kind::variant)
            continue;
        field.required_bit = message.required + 1;  // the lowest free bit
        message.required |= field.required_bit;
    }
}

template <class T>
Shape shape_as(Kind kind) {
    Shape shape;
    shape.kind = kind;
    shape.size = sizeof(T);
    shape.alignment = alignof(T);
    return shape;
}

template <class T>
Shape number_shape(Coding coding) {
    Shape shape = shape_as<T>(Kind::number);
    shape.coding = coding;
    shape.is_signed = std::is_signed_v<T>;
    return shape;
}

template <class T>
struct Made {
    static Shape shape() {
        Fields<T> fields;
        describe(fields);
        Shape shape = shape_as<T>(Kind::message);
        shape.is_inlined = is_inlined<T>;
        shape.fields = fields.take();
        number(shape);
        return shape;
    }
};

template <class T>
requires std::is_integral_v<T>
struct Made<T> {
    static Shape shape() {
        Shape shape = number_shape<T>(std::is_signed_v<T> ? Coding::zigzag : Coding::varint);
        if (std::is_same_v<T, bool>) shape.values = 2;
        return shape;
    }
};

template <class T>
requires std::is_enum_v<T>
struct Made<T> {
    static Shape shape() {
        Shape shape = number_shape<std::underlying_type_t<T>>(Coding::enumerated);
        shape.values = std::integral_constant<std::uint32_t, enumerators_of<T>()>::value;
        return shape;
    }
};
// The numbers of rules never change, so they are written as they are.
template <>
struct Made<RuleId> {
    static Shape shape() { return number_shape<std::underlying_type_t<RuleId>>(Coding::varint); }
};
template <>
struct Made<RandomNumber> {
    static Shape shape() { return number_shape<std::uint64_t>(Coding::fixed); }
};

template <>
struct Made<std::string> {
    static Shape shape() { return shape_as<std::string>(Kind::text); }
};

template <class T>
Shape wrapped() {
    Shape shape = Made<T>::shape();
    shape.is_wrapped = true;
    return shape;
}
template <>
struct Made<Instant> {
    static Shape shape() { return wrapped<std::int64_t>(); }
};
template <>
struct Made<Now> {
    static Shape shape() {
        Shape shape = wrapped<std::int64_t>();
        shape.room = sizeof(Now);
        return shape;
    }
};
template <>
struct Made<Span> {
    static Shape shape() { return wrapped<std::int64_t>(); }
};
template <class Tag, class Rep>
struct Made<Strong<Tag, Rep>> {
    static Shape shape() {
        Shape shape = wrapped<Rep>();
        if (is_random<Strong<Tag, Rep>>) shape.coding = Coding::fixed;
        return shape;
    }
};

template <class T>
struct Made<std::optional<T>> {
    using Holder = std::optional<T>;
    static Shape shape() {
        Shape shape = shape_as<Holder>(Kind::optional);
        shape.element = &wire::shape<T>();
        shape.elements = [](const void* at) {
            const auto& holder = *static_cast<const Holder*>(at);
            return Elements{holder ? &*holder : nullptr, holder.has_value()};
        };
        shape.add = [](void* at, std::size_t, Filler& filler) {
            return filler.fill(&static_cast<Holder*>(at)->emplace());
        };
        return shape;
    }
};

template <class T>
struct Made<std::vector<T>> {
    using Holder = std::vector<T>;
    static Shape shape() {
        Shape shape = shape_as<Holder>(Kind::list);
        shape.element = &wire::shape<T>();
        shape.elements = [](const void* at) {
            const auto& holder = *static_cast<const Holder*>(at);
            return Elements{holder.data(), holder.size()};
        };
        shape.add = [](void* at, std::size_t, Filler& filler) {
            return filler.fill(&static_cast<Holder*>(at)->emplace_back());
        };
        return shape;
    }
};

template <class Key, class Value>
struct Made<std::pair<Key, Value>> {
    using Entry = std::pair<Key, Value>;
    static Shape shape() {
        const Entry fresh{};
        Shape shape = shape_as<Entry>(Kind::message);
        shape.fields =
            laid_out({&wire::shape<Key>(), &wire::shape<Value>()}, &fresh, sizeof(Entry));
        number(shape);
        return shape;
    }
};

template <class Key, class Value>
struct Made<SmallMap<Key, Value>> {
    using Holder = SmallMap<Key, Value>;
    static Shape shape() {
        Shape shape = shape_as<Holder>(Kind::map);
        shape.element = &wire::shape<typename Holder::Entry>();
        shape.elements = [](const void* at) {
            const auto& holder = *static_cast<const Holder*>(at);
            return Elements{holder.empty() ? nullptr : &*holder.begin(), holder.size()};
        };
        shape.add = [](void* at, std::size_t, Filler& filler) {
            auto& holder = *static_cast<Holder*>(at);
            typename Holder::Entry entry;
            if (!filler.fill(&entry) || holder.contains(entry.first)) return false;
            holder[entry.first] = std::move(entry.second);
            return true;
        };
        return shape;
    }
};

template <class... Ts>
struct Made<std::variant<Ts...>> {
    using Holder = std::variant<Ts...>;
    static Shape shape() {
        Shape shape = shape_as<Holder>(Kind::variant);
        std::uint32_t last = 0;
        for (const Shape* each : {&wire::shape<Ts>()...})
            shape.fields.push_back(
                {each, 0, each != &wire::shape<UnknownObservation>() ? ++last : 0});
        // The alternatives are members of one union, so all of them are where the first one is.
        const Holder fresh;
        QUORATE_REQUIRE(static_cast<const void*>(std::get_if<0>(&fresh)) == &fresh);
        shape.elements = [](const void* at) {
            return Elements{at, 1, static_cast<const Holder*>(at)->index()};
        };
        shape.add = [](void* at, std::size_t alternative, Filler& filler) {
            auto& holder = *static_cast<Holder*>(at);
            std::size_t i = 0;
            ((i++ == alternative ? void(holder.template emplace<Ts>()) : void()), ...);
            return filler.fill(at);
        };
        return shape;
    }
};

template <class T>
const Shape& shape() {
    static const Shape made = Made<T>::shape();
    return made;
}

}  // namespace

template <class T>
const Shape& shape_of() {
    return shape<T>();
}
template const Shape& shape_of<Event>();
template const Shape& shape_of<Command>();
template const Shape& shape_of<Decision>();
template const Shape& shape_of<State>();
template const Shape& shape_of<ClusterRecord>();
template const Shape& shape_of<PeerReport>();
template const Shape& shape_of<JournalEntry>();
template const Shape& shape_of<consensus::Packet>();
template const Shape& shape_of<consensus::Acceptor>();
template const Shape& shape_of<server::JournalEntry>();

}  // namespace quorate::wire
