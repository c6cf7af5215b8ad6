#include "sim/kubeadm/life.hpp"

#include <algorithm>
#include <optional>
#include <vector>

#include "core/rules/kubeadm_node.hpp"
#include "core/rules/server_adoption.hpp"
#include "sim/kernel/streams.hpp"

namespace quorate::sim {
namespace {

// Time passes in whole seconds.
class KubeadmCluster {
  public:
    explicit KubeadmCluster(std::uint64_t seed) : random_(seed), nodes_(below(3) == 0 ? 1 : 3) {}

    KubeadmLife live() {
        for (has_faults_ = true; now_ < 600; tick())
            if (!command_ && one_in(10))
                begin(pick(), one_in(3) ? Manager::owner : Manager::quorate);
        has_faults_ = false;
        for (Node& node : nodes_)
            node.kubelet_looks_at = now_;
        reach(Manager::quorate);
        expect(is_external_, "all members are adopted, and kubeadm takes etcd for local");
        if (one_in(2)) return reset(pick());
        reach(Manager::owner);
        expect(!is_external_, "all members are back, and kubeadm takes etcd for external");
        return life_;
    }

  private:
    enum class Data { sound, damaged, emptied };
    enum class Claim { foreign, adopting, adopted, returning };
    struct Node {
        KubeadmNode files{Presence::there, Presence::there, Presence::there,
                          Presence::there, Presence::there, Presence::there};
        bool has_unit = false;
        bool unit_runs = false;
        bool pod_runs = true;
        bool has_left = false;
        Data data = Data::sound;
        Claim claim = Claim::foreign;
        std::uint64_t kubelet_looks_at = 0;

        bool has_manifest() const { return files.etcd_manifest == Presence::there; }
        bool runs_member() const { return (pod_runs || unit_runs) && data == Data::sound; }
    };
    struct Command {
        Node* node;
        ServerAdoptionFacts facts;
        std::uint64_t fails_at;
        std::uint64_t lingered = 0;
    };

    std::uint64_t below(std::uint64_t bound) {
        return random_.below(Streams::world, Purpose::fault, bound);
    }
    bool one_in(std::uint64_t bound) { return below(bound) == 0; }
    Node& pick() { return nodes_[below(nodes_.size())]; }
    void say(const Node& node, const std::string& what) {
        if (life_.broken.empty())
            life_.story += std::to_string(now_) + "s node " +
                           std::to_string(&node - nodes_.data()) + ": " + what + "\n";
    }
    void expect(bool holds, const char* otherwise) {
        if (!holds && life_.broken.empty()) life_.broken = otherwise;
    }
    bool has_quorum() const {
        return 2 * std::ranges::count_if(nodes_, &Node::runs_member) > std::ssize(nodes_);
    }
    template <class Holds>
    bool all_but(const Node& node, Holds holds) const {
        return std::ranges::all_of(
            nodes_, [&](const Node& other) { return &other == &node || holds(other); });
    }

    void tick() {
        ++now_;
        if (has_faults_) disturb(pick());
        for (Node& node : nodes_) {
            run_server(node);
            run_kubelet(node);
        }
        if (command_) run_command(*command_);
    }

    void disturb(Node& node) {
        const bool is_settled =
            node.claim == Claim::adopted && node.unit_runs && node.data == Data::sound && !command_;
        if (command_ && one_in(15)) {
            say(*command_->node, "FAULT the command is killed");
            command_.reset();
        } else if (one_in(60)) {
            cut_power(node);
        } else if (one_in(100)) {
            say(node, "FAULT the kubelet is down");
            node.kubelet_looks_at = now_ + below(200);
        } else if (one_in(100)) {
            say(node, "FAULT the ConfigMap cannot be written");
            api_answers_at_ = now_ + below(120);
        } else if (is_settled && one_in(40)) {
            say(node, "FAULT kubeadm runs with etcd.local");
            node.files.etcd_manifest = Presence::there;
            is_external_ = false;
            was_written_back_ = true;
        } else if (is_settled && nodes_.size() > 1 && one_in(20) &&
                   all_but(node, [](const Node& other) {
                       return other.claim == Claim::adopted && other.data == Data::sound;
                   })) {
            say(node, "FAULT the data is damaged");
            node.data = Data::damaged;
        }
    }

    void cut_power(Node& node) {
        say(node, "FAULT power cut");
        if (command_ && command_->node == &node) command_.reset();
        node.pod_runs = false;
        node.unit_runs = node.has_unit && !node.has_manifest();
        node.kubelet_looks_at = now_ + below(5);
    }

    void run_kubelet(Node& node) {
        if (now_ < node.kubelet_looks_at) return;
        node.kubelet_looks_at = now_ + below(21);
        expect(!node.has_manifest() || node.data != Data::emptied, "a pod founds a second cluster");
        node.pod_runs = node.has_manifest() && !node.unit_runs && node.data == Data::sound;
    }

    // What a server may see of a node that was not reset.
    KubeadmNode seen_of(KubeadmNode files) {
        if (!has_faults_ || files.etcd_manifest == Presence::there || !one_in(10)) return files;
        const auto parts = {&files.any_manifest, &files.cluster_ca, &files.etcd_ca,
                            &files.kubelet_credentials, &files.kubelet_config};
        for (Presence* part : parts)
            *part = Presence::gone;
        *parts.begin()[below(parts.size())] = one_in(2) ? Presence::there : Presence::unknown;
        return files;
    }

    void run_server(Node& node) {
        if (!node.unit_runs) return;
        const NodeStep step = next_node_step(seen_of(node.files));
        if (step == NodeStep::leave) {
            expect(&node == reset_node_, "a node leaves that was not reset");
            node.files.was_reset = true;
            node.has_left |= one_in(5);
        }
        if (step != NodeStep::run_agent) return;
        expect(&node != reset_node_, "an agent runs on a node that was reset");
        if (node.claim == Claim::adopting) node.claim = Claim::adopted;
        if (node.data == Data::sound || !has_quorum() || !one_in(10)) return;
        node.data = node.data == Data::damaged ? Data::emptied : Data::sound;
        say(node,
            node.data == Data::emptied ? "the agent sets the data aside" : "a new member serves");
    }

    void begin(Node& node, Manager goal) {
        const bool can_plan = node.pod_runs && std::ranges::all_of(nodes_, &Node::runs_member);
        if (!node.has_unit && (goal == Manager::owner ? node.claim == Claim::foreign : !can_plan))
            return;
        say(node, goal == Manager::quorate ? "PERSON adopt apply" : "PERSON adopt undo");
        command_ = Command{&node, {.goal = goal, .pod = StaticPodFacts{}}, now_ + 60};
    }

    void observe(Command& command) const {
        const Node& node = *command.node;
        ServerAdoptionFacts& facts = command.facts;
        facts.configured =
            node.has_unit && !node.has_manifest() ? Manager::quorate : Manager::owner;
        facts.running = node.unit_runs  ? Manager::quorate
                        : node.pod_runs ? Manager::owner
                                        : Manager::none;
        facts.is_adopted = node.unit_runs && node.claim == Claim::adopted;
        if (facts.goal == Manager::quorate && node.unit_runs)
            facts.is_claimed = node.claim == Claim::adopted || node.claim == Claim::adopting;
        if (facts.goal == Manager::owner) facts.has_data = node.data == Data::sound;
        facts.own_serves = node.runs_member() && has_quorum();
        facts.others_serve = all_but(node, [](const Node& other) { return other.runs_member(); });
        facts.has_failed = now_ >= command.fails_at;
        command.lingered = node.pod_runs && !node.has_manifest() ? command.lingered + 1 : 0;
        facts.pod = {node.has_unit,
                     node.unit_runs,
                     node.pod_runs,
                     command.lingered > 10,
                     all_but(node, [](const Node& other) { return other.claim == Claim::foreign; }),
                     facts.pod->is_declared};
    }

    void run_command(Command& command) {
        observe(command);
        Node& node = *command.node;
        ServerAdoptionFacts& facts = command.facts;
        const bool adopts = facts.goal == Manager::quorate;
        const auto [step, because] = next_server_adoption_step(facts);
        if (step != ServerAdoptionStep::wait) say(node, because);
        switch (step) {
            case ServerAdoptionStep::wait:
                return expect(command.lingered < 30 || !facts.others_serve,
                              "a command waits for a kubelet that is down");
            case ServerAdoptionStep::take_snapshot:
            case ServerAdoptionStep::move_leader:
                return;
            case ServerAdoptionStep::claim:
                return claim(node, facts);
            case ServerAdoptionStep::write_unit:
            case ServerAdoptionStep::remove_unit:
                node.has_unit = step == ServerAdoptionStep::write_unit;
                return;
            case ServerAdoptionStep::declare:
                facts.pod->is_declared = now_ >= api_answers_at_ && has_quorum();
                if (facts.pod->is_declared) is_external_ = adopts;
                return expect(adopts || facts.pod->is_last_agent,
                              "etcd is declared local beside an adopted member");
            case ServerAdoptionStep::configure:
                expect(!adopts || is_external_ || was_written_back_,
                       "a member changes hands while kubeadm manages etcd");
                expect(adopts ? node.has_unit : !node.unit_runs, "the manifest moves too early");
                node.files.etcd_manifest = adopts ? Presence::gone : Presence::there;
                return;
            case ServerAdoptionStep::end_former_etcd:
                node.pod_runs = false;
                return;
            case ServerAdoptionStep::stop_unit:
                node.unit_runs = false;
                return;
            case ServerAdoptionStep::restart:
            case ServerAdoptionStep::stop:
                facts.has_restarted = true;
                node.unit_runs |= adopts;
                return expect(!node.unit_runs || !node.pod_runs, "the unit starts beside the pod");
            case ServerAdoptionStep::go_back:
                command_.reset();
                return begin(node, Manager::owner);
            case ServerAdoptionStep::finish:
                if (!adopts) release(node);
                return command_.reset();
            case ServerAdoptionStep::give_up:
                return command_.reset();
        }
    }

    // The record lets one member change hands at a time.
    void claim(Node& node, ServerAdoptionFacts& facts) const {
        const bool adopts = facts.goal == Manager::quorate;
        // As the command does: the one that wrote the unit has claimed the member.
        facts.is_claimed = adopts && node.has_unit && !node.unit_runs;
        const auto is_at_rest = [](const Node& other) {
            return other.claim == Claim::foreign || other.claim == Claim::adopted;
        };
        if (facts.is_claimed || !all_but(node, is_at_rest)) return;
        node.claim = adopts ? Claim::adopting : Claim::returning;
        facts.is_claimed = true;
    }

    void release(Node& node) {
        node.has_unit = false;
        node.claim = Claim::foreign;
        if (node.data == Data::sound && node.has_manifest()) return;
        expect(!node.has_manifest() || node.data != Data::emptied, "a pod founds a second cluster");
        say(node, "PERSON kubeadm reset, and join");
        node = Node{};
    }

    void reach(Manager goal) {
        const auto has_reached = [&](const Node& node) {
            return node.runs_member() && node.has_manifest() == (goal == Manager::owner) &&
                   node.claim == (goal == Manager::owner ? Claim::foreign : Claim::adopted);
        };
        for (int round = 0; round < 6; ++round)
            for (Node& node : nodes_) {
                for (const std::uint64_t until = now_ + 40; command_ || now_ < until;)
                    tick();
                const bool undo_is_unfinished = !node.has_unit && !node.has_manifest();
                begin(node, undo_is_unfinished ? Manager::owner : goal);
            }
        while (command_)
            tick();
        expect(std::ranges::all_of(nodes_, has_reached),
               "repeated commands do not reach their goal");
    }

    // One deletion at a time. Afterwards `kubeadm join` may bring the files back.
    KubeadmLife reset(Node& node) {
        say(node, "PERSON kubeadm reset");
        KubeadmNode& files = node.files;
        node.data = Data::damaged;
        for (Presence* part : {&files.any_manifest, &files.cluster_ca, &files.etcd_ca,
                               &files.kubelet_config, &files.kubelet_credentials}) {
            for (std::uint64_t left = below(20); left > 0; --left)
                tick();
            *part = Presence::gone;
            if (one_in(5)) cut_power(node);
        }
        reset_node_ = &node;
        tick();
        if (one_in(2)) files.cluster_ca = Presence::there;
        for (int left = 200; left > 0 && !node.has_left; --left)
            tick();
        expect(node.has_left, "a node that was reset stays a member");
        return life_;
    }

    Streams random_;
    std::vector<Node> nodes_;
    KubeadmLife life_;
    std::uint64_t now_ = 0;
    bool has_faults_ = false;
    std::optional<Command> command_;
    bool is_external_ = false;  // in kubeadm's ConfigMap
    bool was_written_back_ = false;
    std::uint64_t api_answers_at_ = 0;
    const Node* reset_node_ = nullptr;
};

}  // namespace

KubeadmLife live_kubeadm(std::uint64_t seed) { return KubeadmCluster(seed).live(); }

}  // namespace quorate::sim
